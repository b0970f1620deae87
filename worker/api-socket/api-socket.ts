/**
 * The socket of Skep's API for tasks: it is mounted wherever a stack mounts the engine's socket, so
 * that tools find the cluster. A process of its own holds it, see `api-socket-main.ts`.
 */
import { chmod, chown, mkdir, rm, stat } from "node:fs/promises";
import { join, posix, resolve } from "node:path";

import { pause } from "../../shared/async/signals.js";
import type { Mount } from "../../shared/docker-api/mount.js";
import { readReplaceableJson, replaceFile, replaceLink } from "../../shared/durable-file.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { isAlive, type ProcessIdentity } from "../processes/process-identity.js";
import { startDetached } from "../processes/start-detached.js";

export interface ApiSocketOptions {
  readonly folder: string;
  /** Command that serves the socket; the names of the two sockets are appended. */
  readonly command: readonly [string, ...string[]];
  /** Socket of `skepd`. */
  readonly daemonSocket: string;
  readonly engineSocket: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Where stacks expect the engine, wherever it is. */
const USUAL_PATHS = ["/var/run/docker.sock", "/run/docker.sock"];

/**
 * Names in the folder. The process gets these and runs there, because the path of a socket is
 * limited to 107 characters.
 */
const SOCKET = "docker.sock";
const TARGET = "skepd.sock";
const PROCESS_FILE = "process.json";

const START_LIMIT_MS = 10_000;
const POLL_MS = 20;
const PERMISSIONS = 0o777;
/** With this owner, chown(2) changes only the group. */
const UNCHANGED = -1;

export class ApiSocket {
  readonly #options: ApiSocketOptions;
  readonly #replaced: ReadonlySet<string>;
  #starting: Promise<void> | undefined;

  constructor(options: ApiSocketOptions) {
    this.#options = options;
    this.#replaced = new Set([...USUAL_PATHS, options.engineSocket, options.daemonSocket]);
  }

  /** Lets the process that an earlier `skepd` started forward to this one. */
  async resume(): Promise<void> {
    const { folder, logger } = this.#options;
    if (!(await exists(folder))) return;
    await this.#linkDaemon().catch((error: unknown) =>
      logger.warn({ error }, "cannot link the socket of the API for tasks to this daemon"),
    );
  }

  /**
   * @returns by their paths in the spec, what to mount in place of such sockets; empty if there are
   *   none
   * @throws EngineUnavailableError if the socket cannot be served
   */
  async replacements(mounts: readonly Mount[]): Promise<ReadonlyMap<string, string>> {
    const sources = mounts
      .filter(({ Type: type }) => type === "bind")
      .map(({ Source: source = "" }) => source)
      .filter((source) => this.#replaced.has(posix.normalize(source)));
    if (sources.length === 0) return new Map();
    this.#starting ??= this.#ensureServed().finally(() => (this.#starting = undefined));
    await this.#starting;
    return new Map(sources.map((source) => [source, this.#path]));
  }

  /** Deletes the socket, which also ends the process that serves it. */
  async remove(): Promise<void> {
    await rm(this.#options.folder, { recursive: true, force: true });
  }

  get #path(): string {
    return join(this.#options.folder, SOCKET);
  }

  async #ensureServed(): Promise<void> {
    const { command, folder, logger } = this.#options;
    const processPath = join(folder, PROCESS_FILE);
    const known = await readReplaceableJson<ProcessIdentity>(processPath, logger);
    if (known !== undefined && (await isAlive(known))) return;
    await mkdir(folder, { recursive: true });
    await rm(this.#path, { force: true });
    await this.#linkDaemon();
    const program = [...command, SOCKET, TARGET] as const;
    const started = await startDetached(program, { cwd: folder, log: join(folder, "log") });
    if (started !== undefined) await replaceFile(processPath, JSON.stringify(started), "soon");
    await this.#waitUntilServed();
  }

  async #linkDaemon(): Promise<void> {
    const { daemonSocket, folder } = this.#options;
    await replaceLink(join(folder, TARGET), resolve(daemonSocket));
  }

  /** The same users may connect as to the engine's socket. */
  async #waitUntilServed(): Promise<void> {
    const { clock, engineSocket, folder } = this.#options;
    const signal = AbortSignal.timeout(START_LIMIT_MS);
    while (!(await exists(this.#path))) {
      if (signal.aborted)
        throw new EngineUnavailableError(
          `the socket of the API for tasks does not start: see ${join(folder, "log")}`,
        );
      await pause(clock, POLL_MS, signal);
    }
    const { gid, mode } = await stat(engineSocket);
    await chown(this.#path, UNCHANGED, gid);
    await chmod(this.#path, mode & PERMISSIONS);
  }
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}
