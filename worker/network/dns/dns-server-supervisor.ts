/**
 * Runs the DNS server as a detached process: writes its state file, starts it if it is not running,
 * and starts its successor after an upgrade. The process keeps running when `skepd` exits; only
 * leaving the cluster stops it.
 */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import {
  makePrivateFolder,
  readReplaceableJson,
  replaceFile,
} from "../../../shared/durable-file.js";
import type { Sample } from "../../../shared/metrics/core/metric.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { isAlive, type ProcessIdentity, signalGroup } from "../../processes/process-identity.js";
import { startDetached } from "../../processes/start-detached.js";
import type { Repairs } from "../kernel/nft-table-reconciler.js";
import { type DnsState, PROCESS_FILE } from "./core/dns-state.js";
import { readDnsStatistics, STATISTICS_SOCKET } from "./dns-statistics.js";

export interface DnsServerSupervisorOptions {
  /** Holds the server's state file, pid file and log. */
  readonly folder: string;
  /** Command that starts the server; the path of the state file is appended. */
  readonly command: readonly [string, ...string[]];
  readonly logger?: Logger;
}

interface DnsServerProcess extends ProcessIdentity {
  readonly version: string;
  /** Ended by this process once that serves every task. */
  readonly predecessor?: ProcessIdentity;
}

/** A server that takes longer also keeps resolvers waiting. */
const STATISTICS_TIMEOUT_MS = 500;
/** Names of release 0.1.0. */
const FORMER_PROCESS_FILE = "answerer.json";
const FORMER_LOG = "answerer.log";

export class DnsServerSupervisor {
  readonly #options: DnsServerSupervisorOptions;
  #lastWritten = "";
  /** The process id of the server, when it was last found running. */
  #pid: number | undefined;

  constructor(options: DnsServerSupervisorOptions) {
    this.#options = options;
  }

  /** Resolves once the state file is written; the server reloads it on its own. */
  async apply(state: DnsState): Promise<void> {
    const text = JSON.stringify(state);
    if (text !== this.#lastWritten) await replaceFile(this.#statePath, text, "soon");
    this.#lastWritten = text;
    // Passes are frequent. Drift checks also notice a process id that was reused.
    if (this.#pid === undefined || !existsSync(`/proc/${this.#pid}/exe`)) await this.repair();
  }

  /** Starts the server if it is not running. */
  async repair(): Promise<Repairs> {
    const known = await this.#readProcess();
    const isRunning = known !== undefined && (await isAlive(known));
    this.#pid = isRunning && known.version === SKEP_VERSION ? known.pid : undefined;
    if (this.#pid !== undefined) return [];
    const predecessor = isRunning ? known : known?.predecessor;
    const hasPredecessor = predecessor !== undefined && (await isAlive(predecessor));
    await this.#start(hasPredecessor ? predecessor : undefined);
    return known === undefined || isRunning ? [] : ["start the DNS server"];
  }

  /** @returns `down` if the server does not respond, undefined if this host needs none */
  async readStatistics(): Promise<readonly Sample[] | "down" | undefined> {
    if ((await this.#readProcess()) === undefined) return undefined;
    const path = join(this.#options.folder, STATISTICS_SOCKET);
    // A server of an earlier release has no statistics.
    if (!existsSync(path)) return undefined;
    const signal = AbortSignal.timeout(STATISTICS_TIMEOUT_MS);
    return await readDnsStatistics(path, signal).catch(() => "down" as const);
  }

  /** Stops the server and deletes its state. */
  async remove(): Promise<void> {
    const known = await this.#readProcess();
    for (const server of [known, known?.predecessor]) {
      if (server !== undefined) await signalGroup(server, "SIGTERM");
    }
    this.#lastWritten = "";
    this.#pid = undefined;
    await rm(this.#options.folder, { recursive: true, force: true });
  }

  get #statePath(): string {
    return join(this.#options.folder, "names.json");
  }

  get #processPath(): string {
    return join(this.#options.folder, PROCESS_FILE);
  }

  async #readProcess(): Promise<DnsServerProcess | undefined> {
    const { folder, logger } = this.#options;
    return (
      (await readReplaceableJson(this.#processPath, logger)) ??
      (await readReplaceableJson(join(folder, FORMER_PROCESS_FILE), logger))
    );
  }

  async #start(predecessor: ProcessIdentity | undefined): Promise<void> {
    const { folder, command } = this.#options;
    await makePrivateFolder(folder);
    const replaced =
      predecessor === undefined
        ? []
        : [JSON.stringify({ pid: predecessor.pid, started: predecessor.started })];
    const program = [...command, this.#statePath, ...replaced] as const;
    const log = join(folder, "dns-server.log");
    const started = await startDetached(program, { cwd: "/", log });
    if (started === undefined) return; // the next pass retries
    const record: DnsServerProcess = {
      ...started,
      version: SKEP_VERSION,
      ...(predecessor !== undefined && { predecessor }),
    };
    await replaceFile(this.#processPath, JSON.stringify(record), "soon");
    for (const name of [FORMER_PROCESS_FILE, FORMER_LOG]) {
      await rm(join(folder, name), { force: true });
    }
  }
}
