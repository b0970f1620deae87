/**
 * Access to the host's kernel through `ip`, `bridge`, `nft` and `conntrack`. Holds no logic: the
 * commands come from `core/`.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";

import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { IpRule, Routing } from "./core/host-routes.js";
import type {
  FdbEntry,
  IpLink,
  IpRoute,
  NeighbourEntry,
  OverlayListing,
} from "./core/parse-overlay.js";
import { linkNft } from "./nft-alias.js";
import { ProgramRunner } from "./program-runner.js";
import type { ProgramOutcome } from "./shell-session.js";

/** Length of an error output in the log. */
const ERROR_CHARS = 500;
/**
 * A deletion fails if another one removes its entry first. Each such collision ends one of the few
 * deletions that run at once, so a few attempts are enough.
 */
const DELETE_ATTEMPTS = 5;
/** The shell's exit status for a program that is not installed. */
const COMMAND_NOT_FOUND = 127;
/** A daemon's PATH often lacks the sbin folders. */
const SYSTEM_FOLDERS = "/usr/sbin:/sbin:/usr/bin:/bin";

/** Monitors are killed with this process, however it ends. */
const KILL_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL", "--"] as const;

/** The kernel, or the program that configures it, refused a change. */
export class KernelRefusedError extends ClusterError {
  readonly code = "failed-precondition";
}

/** Path of a network namespace's file. */
export type Namespace = string;

export function namespaceOf(pid: number): Namespace {
  return `/proc/${pid}/ns/net`;
}

export interface RunOptions {
  /** Standard input. */
  readonly input?: string;
  /** Default: the host's. */
  readonly namespace?: Namespace | undefined;
}

export interface KernelOptions {
  /** Searched for programs, in the form of `PATH`. */
  readonly path: string;
  /** Namespace used as the host's; default: that of this process. */
  readonly namespace?: Namespace;
}

export class Kernel {
  readonly #env: NodeJS.ProcessEnv;
  readonly #programs: ProgramRunner;
  readonly #host: Namespace | undefined;
  #nft = "nft";

  constructor({ path, namespace }: KernelOptions) {
    // `nft -i` must not write a history file.
    this.#env = { PATH: `${path}:${SYSTEM_FOLDERS}`, LC_ALL: "C", HOME: "/dev/null" };
    this.#programs = new ProgramRunner(this.#env);
    this.#host = namespace;
  }

  /** The host's network namespace. */
  get namespace(): Namespace {
    return this.#host ?? namespaceOf(process.pid);
  }

  /**
   * From now on runs `nft` through a symlink in this folder, if `nft` is installed, so that
   * monitors recognize our own changes. The link may be missing, as on a full disk. Each of our
   * changes then causes an unnecessary check of the rules.
   */
  async useNftAlias(folder: string, logger: Logger): Promise<void> {
    try {
      this.#nft = (await linkNft(folder, this.#env["PATH"] ?? "")) ?? this.#nft;
    } catch (error) {
      logger.warn({ error }, "cannot create the link to nft");
    }
  }

  /** @throws KernelRefusedError if any line failed */
  async ipBatch(lines: readonly string[]): Promise<void> {
    if (lines.length === 0) return;
    const input = lines.map((line) => `${line}\n`).join("");
    await this.runOrThrow(["ip", "-force", "-batch", "-"], { input });
  }

  /** @param families whose routes are listed */
  async listOverlay(families: "ipv4" | "both"): Promise<OverlayListing> {
    const [links, forwarding, neighbours, routes, routes6] = await Promise.all([
      this.links(),
      this.#listJson<FdbEntry>(["bridge", "-json", "fdb", "show"]),
      this.#listJson<NeighbourEntry>(["ip", "-json", "neighbour", "show", "nud", "permanent"]),
      this.#listJson<IpRoute>(["ip", "-json", "route", "show"]),
      families === "both" ? this.#listJson<IpRoute>(["ip", "-6", "-json", "route", "show"]) : [],
    ]);
    return { links, forwarding, neighbours, routes: [...routes, ...routes6] };
  }

  /** The IPv4 routes of all tables, and the rules that choose a table. */
  async routing(): Promise<Routing> {
    const [routes, rules] = await Promise.all([
      this.#listJson<IpRoute>(["ip", "-4", "-json", "route", "show", "table", "all"]),
      this.run(["ip", "-4", "-json", "rule", "show"]),
    ]);
    // A kernel without policy routing has no rules.
    return { routes, rules: rules.status === 0 ? (JSON.parse(rules.stdout) as IpRule[]) : [] };
  }

  links(namespace?: Namespace): Promise<readonly IpLink[]> {
    return this.#listJson(["ip", "-details", "-json", "address", "show"], namespace);
  }

  async #listJson<Shown>(
    argv: readonly [string, ...string[]],
    namespace?: Namespace,
  ): Promise<readonly Shown[]> {
    const { stdout } = await this.runOrThrow(argv, { namespace });
    const shown = JSON.parse(stdout === "" ? "[]" : stdout) as readonly Shown[];
    // Some versions of iproute2 print an empty object for each entry that a filter left out.
    return shown.filter((entry) => Object.keys(entry as object).length > 0);
  }

  /**
   * Deletes conntrack entries. The program lists them first, and then deletes each by its client's
   * addresses and ports. So criteria that match a closed TCP connection are unsafe: its client may
   * reuse the port in between, and the new connection would lose its entry.
   * @param argv criteria for `conntrack -D`
   * @returns the listing of the deleted entries, which is empty if `conntrack` is not installed
   */
  async deleteConntrackEntries(
    argv: readonly string[],
    namespace?: Namespace,
    attempts = DELETE_ATTEMPTS,
  ): Promise<string> {
    const { status, stderr, stdout } = await this.run(["conntrack", "-D", ...argv], {
      namespace,
    });
    if (stderr.includes("flow entries have been deleted")) return stdout;
    if (status === COMMAND_NOT_FOUND) return "";
    // The program gives up at an entry that has expired or been deleted since it listed it.
    if (stderr.includes("such conntrack does") && attempts > 1)
      return stdout + (await this.deleteConntrackEntries(argv, namespace, attempts - 1));
    throw refusedError(["conntrack", ...argv], { status, stderr, stdout });
  }

  /**
   * Lists the TCP connections that were translated to an IPv4 address and have not closed.
   * @returns each pair of a state and that address once, in lines such as `ESTABLISHED 10.0.0.2`
   */
  async listTcpBackendStates(): Promise<string> {
    // The table may have hundreds of thousands of entries, so only the pairs reach this process.
    const pair = "/ (TIME_WAIT|CLOSE) /d; s/^tcp[ 0-9]+//; s/ .* src=/ /; s/ dst=.*//";
    const script = `conntrack -L -p tcp --dst-nat | sed -E '${pair}' | sort -u`;
    const { stdout } = await this.runOrThrow(["sh", "-c", script]);
    return stdout;
  }

  async setSysctl(name: string, value: string): Promise<void> {
    // A child process writes the setting, because `/proc/sys` shows the network namespace of the
    // process that reads it.
    const script = '[ "$(cat "$1")" = "$2" ] || echo "$2" > "$1"';
    await this.runOrThrow(["sh", "-c", script, "sh", sysctlPath(name), value]);
  }

  /**
   * Raises settings below these minimums; settings that do not exist are skipped.
   * @throws KernelRefusedError
   */
  async raiseSysctls(least: ReadonlyMap<string, number>): Promise<void> {
    const script =
      'while [ $# -gt 0 ]; do [ ! -e "$1" ] || [ "$(cat "$1")" -ge "$2" ] || echo "$2" > "$1" || exit 1; shift 2; done';
    const argv = [...least].flatMap(([name, value]) => [sysctlPath(name), String(value)]);
    await this.runOrThrow(["sh", "-c", script, "sh", ...argv]);
  }

  /** Lines prefixed with the file's path and a colon; missing files are skipped. */
  async readLines(files: readonly string[]): Promise<readonly string[]> {
    const { stdout } = await this.run(["grep", "-Hs", "", ...files]);
    return stdout.split("\n").filter((line) => line !== "");
  }

  /** Output of a long-running program, in whole lines, until it ends or `signal` aborts. */
  async *streamLines(
    argv: readonly [string, ...string[]],
    signal: AbortSignal,
  ): AsyncIterable<string> {
    const child = this.#spawnForOutput(argv, signal);
    if (child === undefined) return;
    try {
      let rest = "";
      for await (const text of child.stdout.setEncoding("utf8") as AsyncIterable<string>) {
        const end = text.lastIndexOf("\n") + 1;
        if (end > 0) yield rest + text.slice(0, end);
        rest = end > 0 ? text.slice(end) : rest + text;
      }
    } finally {
      child.kill("SIGKILL");
    }
  }

  /** @returns undefined if it cannot be started, for example for lack of memory */
  #spawnForOutput(
    argv: readonly [string, ...string[]],
    signal: AbortSignal,
  ): ChildProcessByStdio<null, Readable, null> | undefined {
    const [program, ...args] = [...KILL_WITH_PARENT, ...this.#commandIn(argv)] as const;
    try {
      const child = spawn(program, args, {
        env: this.#env,
        stdio: ["ignore", "pipe", "ignore"],
        signal,
        killSignal: "SIGKILL",
      });
      child.on("error", () => undefined); // aborted, or not installed: the output ends either way
      return child.pid === undefined ? undefined : child;
    } catch {
      return undefined;
    }
  }

  /**
   * Starts a program that reads commands from standard input and reports errors on standard error.
   */
  spawnInteractive(
    argv: readonly [string, ...string[]],
  ): ChildProcessByStdio<Writable, null, Readable> {
    const [program, ...args] = this.#commandIn(argv);
    return spawn(program, args, { env: this.#env, stdio: ["pipe", "ignore", "pipe"] });
  }

  /** Runs a program. @throws KernelRefusedError if it fails */
  async runOrThrow(
    argv: readonly [string, ...string[]],
    options: RunOptions = {},
  ): Promise<ProgramOutcome> {
    const answer = await this.run(argv, options);
    if (answer.status === 0) return answer;
    throw refusedError(argv, answer);
  }

  #commandIn(
    argv: readonly [string, ...string[]],
    namespace?: Namespace,
  ): readonly [string, ...string[]] {
    const target = namespace ?? this.#host;
    const [program, ...args] = argv;
    const command = [program === "nft" ? this.#nft : program, ...args] as const;
    return target === undefined ? command : ["nsenter", `--net=${target}`, "--", ...command];
  }

  /** Runs a program and returns its exit status. */
  run(
    argv: readonly [string, ...string[]],
    { input = "", namespace }: RunOptions = {},
  ): Promise<ProgramOutcome> {
    return this.#programs.run(this.#commandIn(argv, namespace), input);
  }
}

function sysctlPath(name: string): string {
  return `/proc/sys/${name.replaceAll(".", "/")}`;
}

/** @param answer of a program that failed */
export function refusedError(
  argv: readonly string[],
  { status, stderr, stdout }: ProgramOutcome,
): KernelRefusedError {
  const detail = (stderr.trim() || stdout.trim()).slice(0, ERROR_CHARS);
  return new KernelRefusedError(`${argv.slice(0, 3).join(" ")} failed (${status}): ${detail}`);
}
