/**
 * Runs the compiled `skepd` as a child process with its own data folder, and provides command lines
 * connected to it. Disposal also removes all containers and processes of its cluster.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFailed, TestRunner } from "vitest";

import { BUNDLE, SKEPD } from "../../deploy/lab/built-programs.js";
import { loadIdentity } from "../../node/identity/identity.js";
import type { EngineIdentity } from "../../worker/engine/engine.js";
import { MemoryFiles } from "../../worker/engine/memory-files.js";
import { type ApiAnswer, type ApiCall, callApi, requestApi } from "../setup/api-client.js";
import { watchLog } from "../setup/bug-watch.js";
import { closedAddress } from "../setup/closed-address.js";
import { type CommandLine, commandLine, type CommandResult } from "../setup/command-line.js";
import { dockerCommand } from "../setup/docker-command.js";
import { byTier } from "../setup/tier.js";
import { removeContainers } from "./cluster-containers.js";
import { eventually, WAIT_TIMEOUT_MS } from "./eventually.js";
import { RELAXED_ELECTION_TICKS, RELAXED_NODE_FLAGS } from "./failure-detection.js";
import { killTaskProcesses } from "./task-processes.js";

export interface SkepdSettings {
  readonly engine: "docker" | "process";
  /** Required if `engine` is `docker`. */
  readonly engineSocket?: string;
  readonly hostname?: string;
  /** Wrapper command, to run `skepd` with other privileges or in other namespaces. */
  readonly launcher?: readonly string[];
  /** Additional arguments, which take precedence over the defaults. */
  readonly flags?: readonly string[];
  /** Folder of the programs; default: those of this checkout. */
  readonly dist?: string;
  /** A data folder to start from, which is copied. */
  readonly initialData?: string;
  /**
   * The limits of a cluster that this daemon creates. They are relaxed in the gate and the product's
   * defaults in the later tiers. A test that waits for a node to be down asks for the defaults.
   */
  readonly failureDetection?: "relaxed" | "default";
}

const RELAXED_FLAGS = [...RELAXED_NODE_FLAGS, `--election-tick=${RELAXED_ELECTION_TICKS}`];

const LOG_TAIL_LINES = 60;

const MEMORY_FOLDER = "/dev/shm";
const MEMORY_BYTES_MIN = 2 ** 30;

/**
 * In the gate, clusters of processes keep their data in memory. While other tests import images, a
 * sync of the disk takes up to a second, and a request that needs several can exceed its limit.
 */
function parentFolder({ engine, launcher }: SkepdSettings): string {
  if (engine !== "process" || launcher !== undefined || !existsSync(MEMORY_FOLDER)) return tmpdir();
  const { bavail, bsize } = statfsSync(MEMORY_FOLDER);
  const gate = bavail * bsize >= MEMORY_BYTES_MIN ? MEMORY_FOLDER : tmpdir();
  return byTier({ gate, release: tmpdir() });
}

export class SkepdProcess implements AsyncDisposable {
  readonly dataDir: string;
  readonly socketPath: string;
  /** `skep` on this daemon's socket. */
  readonly skep: CommandLine;
  #settings: SkepdSettings;
  readonly #folder: string;
  /** A daemon listens on the same port after a restart, so the port must stay free meanwhile. */
  readonly #listenAddress: string;
  #child: ChildProcess | undefined;
  #log = "";

  /**
   * Resolves once the API responds. If the current test fails, the end of the daemon's log is
   * printed.
   */
  static async start(settings: SkepdSettings): Promise<SkepdProcess> {
    const skepd = new SkepdProcess(settings, await closedAddress());
    if (TestRunner.getCurrentTest() !== undefined) {
      onTestFailed(() => {
        console.error(`the log of ${skepd.dataDir} ends with\n${skepd.logTail()}`);
      });
    }
    await skepd.start();
    return skepd;
  }

  /** Starts a daemon and creates a cluster. */
  static async init(settings: SkepdSettings): Promise<SkepdProcess> {
    const skepd = await SkepdProcess.start(settings);
    await skepd.init();
    return skepd;
  }

  private constructor(settings: SkepdSettings, listenAddress: string) {
    this.#settings = settings;
    this.#listenAddress = listenAddress;
    this.#folder = mkdtempSync(join(parentFolder(settings), "skep-e2e-"));
    this.dataDir = join(this.#folder, "data");
    this.socketPath = join(this.#folder, "skep.sock");
    watchLog(this.#logPath);
    // Unlike `cpSync`, it keeps the modes of folders.
    if (settings.initialData !== undefined)
      execFileSync("cp", ["-a", settings.initialData, this.dataDir]);
    const env = { ...process.env, SKEP_HOST: `unix://${this.socketPath}` };
    this.skep = commandLine(
      [process.execPath, join(settings.dist ?? BUNDLE, "cli", "main.js")],
      env,
    );
  }

  /** The official docker CLI on this daemon's socket. */
  get docker(): CommandLine {
    const docker = dockerCommand(this.socketPath);
    if (docker === undefined) throw new Error("there is no docker command line");
    return docker;
  }

  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error("skepd is not running");
    return pid;
  }

  call(call: ApiCall): Promise<ApiAnswer> {
    return callApi(this.socketPath, call);
  }

  /**
   * Creates a cluster.
   * @param flags of `swarm init`, which take precedence over the relaxed limits
   */
  async init(...flags: string[]): Promise<void> {
    const { failureDetection = byTier({ gate: "relaxed", release: "default" }) } = this.#settings;
    const limits = failureDetection === "relaxed" ? RELAXED_FLAGS : [];
    await this.skep.output(["swarm", "init", ...limits, ...flags]);
  }

  /** The body of the response; rejects if the request is refused. With `body` it is a POST. */
  request<T>(path: string, body?: unknown): Promise<T> {
    return requestApi<T>(this.socketPath, { path, body });
  }

  /** Only on a manager. */
  async clusterId(): Promise<string> {
    const { json } = await this.call({ path: "/swarm" });
    return (json as { readonly ID: string }).ID;
  }

  /** Starts the process without waiting for the API. */
  startWithoutWaiting(): void {
    this.#child = this.#spawn();
  }

  async start(): Promise<void> {
    const child = this.#spawn();
    this.#child = child;
    await eventually("skepd responds", async () => {
      if (hasEnded(child)) return "ended";
      const { status } = await this.call({ path: "/_ping" });
      return status === 200 ? "answers" : undefined;
    });
    if (hasEnded(child)) throw new Error(`skepd exited during startup:\n${this.logTail()}`);
  }

  /** Resolves when the process has exited. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    this.#child = undefined;
    const ended = once(child, "exit");
    if (hasEnded(child)) return;
    child.kill(signal);
    await ended;
  }

  /**
   * Restarts with other arguments, as after a change of the unit file.
   * @param flags replace the former ones.
   */
  async restartWith(flags: readonly string[]): Promise<void> {
    await this.kill("SIGTERM");
    this.#settings = { ...this.#settings, flags };
    await this.start();
  }

  /** Replaces the running release by that of this checkout, or by the one compiled in `dist`. */
  async upgrade(dist = BUNDLE): Promise<void> {
    await this.kill("SIGTERM");
    this.#settings = { ...this.#settings, dist };
    await this.start();
  }

  /** Simulates a crash. */
  async killAndStart(): Promise<void> {
    await this.kill();
    await this.start();
  }

  /** Suspends or resumes the process. */
  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    process.kill(this.pid, signal);
  }

  /** The log entries with this message, oldest first. */
  logged(message: string): Readonly<Record<string, unknown>>[] {
    const lines = this.readLog().split("\n");
    return lines
      .filter((line) => line.includes(JSON.stringify(message)))
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  logTail(): string {
    return this.readLog().split("\n").slice(-LOG_TAIL_LINES).join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
    const identity = await loadIdentity(this.dataDir);
    const { engineSocket } = this.#settings;
    if (identity !== undefined && engineSocket !== undefined) {
      await removeContainers(engineSocket, identity.node.clusterId);
    }
    await killTaskProcesses(this.dataDir);
    if (identity !== undefined) await removeTaskFiles(identity.node, this.#settings.engine);
    this.#log = this.readLog();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Stops with SIGTERM, so that no request to the engine is still in progress. */
  async #stop(): Promise<void> {
    if (this.#child === undefined || hasEnded(this.#child)) return;
    this.#child.kill("SIGCONT"); // a suspended process handles no other signal
    const late = setTimeout(() => this.#child?.kill("SIGKILL"), WAIT_TIMEOUT_MS);
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGTERM");
    await ended;
    clearTimeout(late);
    this.#child = undefined;
  }

  #spawn(): ChildProcess {
    const {
      dist = BUNDLE,
      engine,
      engineSocket,
      flags = [],
      hostname,
      launcher = [],
    } = this.#settings;
    const log = openSync(this.#logPath, "a");
    const args = ["--data-dir", this.dataDir, "--socket", this.socketPath];
    args.push("--listen-addr", this.#listenAddress, "--engine", engine);
    // Tests must not change the network configuration of the machine.
    args.push("--networks", "off", ...flags);
    if (engineSocket !== undefined) args.push("--engine-socket", engineSocket);
    if (hostname !== undefined) args.push("--hostname", hostname);
    try {
      const main = join(dist, "node", "main.js");
      const [program = "", ...rest] = [...launcher, process.execPath, main, ...args];
      // For the programs that skepd starts.
      const env = { ...process.env, SKEP_HOST: `unix://${this.socketPath}` };
      return spawn(program, rest, { env, stdio: ["ignore", log, log] });
    } finally {
      closeSync(log);
    }
  }

  get #logPath(): string {
    return join(this.#folder, "skepd.log");
  }

  readLog(): string {
    try {
      return readFileSync(this.#logPath, "utf8");
    } catch {
      return this.#log;
    }
  }
}

/** Runs a `skepd` that is expected to fail, until it exits. */
export function runSkepd(args: readonly string[]): Promise<CommandResult> {
  return commandLine([process.execPath, SKEPD], process.env).run(args);
}

/** The secrets and configs of tasks outlast their daemon, as the tasks do. */
async function removeTaskFiles(
  node: Omit<EngineIdentity, "hostname">,
  engine: SkepdSettings["engine"],
): Promise<void> {
  const files = new MemoryFiles(node, { engine });
  for (const taskId of await files.tasks()) await files.remove(taskId);
}

function hasEnded(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}
