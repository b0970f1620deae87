/**
 * Starts, finds and stops the two daemons of a host. They are children of the host's init process
 * and outlive the process that started them.
 */
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { pingEngine } from "../provision/engine-api.mjs";
import { isAlive, sendSignal, startTicks } from "../provision/processes.mjs";
import { REMOVE_UNFINISHED_VOLUMES } from "./built-programs.js";
import { dockerFirewallFlags } from "./firewall.js";
import { type Argv, commandInHost, type HostContext } from "./host-command.js";
import type { HostSettings, LiveRestore } from "./host-settings.js";
import { LabError } from "./lab-error.js";
import type { LabHost } from "./layout.js";
import { pollUntil, type WaitOptions } from "./poll-until.js";
import { processesOfHost, type ProcessInfo } from "./processes.js";
import { launchDaemon, runProgram, SYSTEM_PATH } from "./run-program.js";

export const DAEMONS = ["skepd", "dockerd"] as const;
export type DaemonName = (typeof DAEMONS)[number];

/** This many lines are enough to show why the daemon exited. */
const LOG_TAIL_LINES = 8;

/** Pid files of earlier daemons. dockerd refuses to start if any process has that pid by now. */
const STALE_PID_FILES = ["run/docker.pid", "run/docker/containerd/containerd.pid"];

/** Reports its pid within the host's pid namespace on descriptor 3, then executes the daemon. */
const REPORT_PID_AND_EXEC = 'echo $$ >&3; exec 3>&- "$@"';

interface Daemon {
  readonly logPath: string;
  readonly socket: string;
  readonly command: Argv;
  is(candidate: ProcessInfo): boolean;
}

export class HostDaemons {
  readonly #host: LabHost;
  readonly #target: HostContext;
  readonly #daemons: Readonly<Record<DaemonName, Daemon>>;

  constructor(host: LabHost, target: HostContext, settings: HostSettings) {
    const { liveRestore, firewall, imageStore, skepd } = settings;
    const hasContainerd =
      imageStore === "mixed" ? host.number % 2 === 0 : imageStore === "containerd";
    this.#host = host;
    this.#target = target;
    this.#daemons = {
      dockerd: {
        logPath: host.dockerLog,
        socket: host.dockerSocket,
        command: [
          ...target.cgroups.joinEngineCommand(host.name),
          ...dockerdCommand(host, target.cgroups.containerParent(host.name)),
          ...(hasLiveRestore(host, liveRestore) ? ["--live-restore"] : []),
          ...dockerFirewallFlags(firewall),
          ...(hasContainerd ? ["--feature", "containerd-snapshotter=true"] : []),
        ],
        is: ({ argv }) => argv.includes("--data-root") && argv.includes(host.dockerData),
      },
      skepd: {
        logPath: host.skepLog,
        socket: host.skepSocket,
        command: skepdCommand(host, skepd, target.cgroups.taskGroup(host.name)),
        is: ({ argv }) => argv.includes("--engine-socket") && argv.includes(host.skepData),
      },
    };
  }

  /** Pid on this machine; undefined while the daemon is not running. */
  pidOf(name: DaemonName): number | undefined {
    const daemon = this.#daemons[name];
    const matching = processesOfHost(this.#target).filter((candidate) => daemon.is(candidate));
    // A child of the daemon has the same command line until it runs its own program.
    const startedAt = ({ pid }: { pid: number }): number => Number(startTicks(pid) ?? Infinity);
    return matching.toSorted((a, b) => startedAt(a) - startedAt(b))[0]?.pid;
  }

  responds(name: DaemonName): Promise<boolean> {
    return pingEngine(this.#daemons[name].socket);
  }

  /**
   * Resolves once the daemon's API responds.
   * @param flags additional command line arguments for this start only.
   * @throws LabError with the end of its log, if it is already running, or it exited.
   */
  async start(name: DaemonName, wait: WaitOptions, flags: readonly string[] = []): Promise<void> {
    const daemon = this.#daemons[name];
    const { name: host } = this.#host;
    const running = this.pidOf(name);
    if (running !== undefined) {
      throw new LabError(`${name} on ${host} is already running (pid ${running})`);
    }
    if (name === "dockerd") await this.#removeStaleFiles(wait);
    rmSync(daemon.socket, { force: true });
    const logOffset = logOf(daemon.logPath).length;
    const isAlive = await this.#launch(daemon, flags, wait.signal);
    const outcome = await pollUntil(`${name} on ${host} to respond`, wait, async () => {
      if (!isAlive()) return "ended";
      return (await this.responds(name)) ? "answers" : undefined;
    });
    if (outcome === "ended") {
      throw new LabError(
        `${name} on ${host} exited during startup; the end of ${daemon.logPath}:\n${tailOf(logOf(daemon.logPath).slice(logOffset))}`,
      );
    }
  }

  /**
   * Resolves once the daemon has exited, and for dockerd also its containerd.
   * @param signal SIGTERM for an orderly shutdown.
   */
  async stop(name: DaemonName, signal: "SIGKILL" | "SIGTERM", wait: WaitOptions): Promise<void> {
    const { name: host } = this.#host;
    const pid = this.pidOf(name);
    if (pid === undefined) throw new LabError(`${name} on ${host} is not running`);
    sendSignal(pid, signal);
    // A zombie does not count as ended, because its other threads may still hold its ports.
    await pollUntil(`${name} on ${host} to end`, wait, () =>
      existsSync(`/proc/${pid}`) ? undefined : "gone",
    );
    if (name === "dockerd") await this.#waitForContainerdExit(wait);
  }

  /** containerd exits shortly after its dockerd. */
  async #waitForContainerdExit(wait: WaitOptions): Promise<void> {
    await pollUntil(`containerd on ${this.#host.name} to exit`, wait, () => {
      const left = processesOfHost(this.#target).filter(
        ({ argv }) => basename(argv[0] ?? "") === "containerd",
      );
      return left.length === 0 ? "gone" : undefined;
    });
  }

  async #removeStaleFiles(wait: WaitOptions): Promise<void> {
    await this.#waitForContainerdExit(wait);
    for (const path of STALE_PID_FILES)
      rmSync(`/proc/${this.#target.pid}/root/${path}`, { force: true });
    const script = ["sh", REMOVE_UNFINISHED_VOLUMES, this.#host.dockerData] as const;
    await runProgram(commandInHost(this.#target, script), { signal: wait.signal });
  }

  /**
   * Resolves once the process exists or has already exited.
   * @returns a function that reports whether it is alive. The command line cannot show that: it is
   *   empty during exec.
   */
  async #launch(
    { command, logPath }: Daemon,
    flags: readonly string[],
    signal: AbortSignal,
  ): Promise<() => boolean> {
    const detached = [
      "setsid",
      "--fork",
      "sh",
      "-c",
      REPORT_PID_AND_EXEC,
      "sh",
      ...command,
      ...flags,
    ] as const;
    mkdirSync(dirname(logPath), { recursive: true });
    const log = openSync(logPath, "a");
    try {
      const pid = await launchDaemon(commandInHost(this.#target, detached), {
        log,
        path: SYSTEM_PATH,
        signal,
      });
      const processes = join("/proc", String(this.#target.pid), "root/proc");
      return () => isAlive(Number(pid), processes);
    } finally {
      closeSync(log);
    }
  }
}

/** Whether live restore is on for this host. */
export function hasLiveRestore({ number }: LabHost, liveRestore: LiveRestore): boolean {
  return liveRestore === "on" || (liveRestore === "mixed" && number % 2 === 1);
}

function dockerdCommand(host: LabHost, containerParent: string): Argv {
  return [
    "env",
    // Without this, Docker's Swarm mode asks a registry for the image of every task that it starts.
    "DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1",
    "dockerd",
    "--host",
    `unix://${host.dockerSocket}`,
    "--config-file",
    host.dockerConfig,
    "--data-root",
    host.dockerData,
    "--bip",
    host.bridgeAddress,
    "--default-address-pool",
    host.addressPool,
    "--cgroup-parent",
    containerParent,
    "--exec-opt",
    "native.cgroupdriver=cgroupfs",
  ];
}

function skepdCommand(host: LabHost, program: string, taskGroup: string): Argv {
  return [
    // The group is passed as a variable, because earlier releases would refuse the flag.
    "env",
    `SKEP_TASK_CGROUP=${taskGroup}`,
    process.execPath,
    program,
    "--data-dir",
    host.skepData,
    "--socket",
    host.skepSocket,
    "--engine",
    "docker",
    "--engine-socket",
    host.dockerSocket,
  ];
}

function logOf(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

function tailOf(log: string): string {
  return log.trimEnd().split("\n").slice(-LOG_TAIL_LINES).join("\n");
}
