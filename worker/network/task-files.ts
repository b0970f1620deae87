/**
 * Files of each task with networks: its `resolv.conf`, which is mounted into the container, and its
 * process, so that a restarted daemon finds the namespace before the engine has answered.
 */
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { makePrivateFolder, readReplaceableJson, replaceFile } from "../../shared/durable-file.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { Logger } from "../../shared/ports/logger.js";
import {
  isAlive,
  type ProcessIdentity,
  startTimeOf,
  UNKNOWN_START,
} from "../processes/process-identity.js";
import { ENGINE_RESOLVER } from "./dns/core/dns-state.js";
import { hostSearchDomains } from "./dns/host-resolvers.js";
import type { TaskDnsConfig } from "./network-plane.js";

export interface TaskRecord {
  readonly resolvers: readonly string[];
  /** The task asks the engine's resolver first, and needs no DNS sockets in its namespace. */
  readonly usesEngine?: boolean;
  readonly isMounted?: boolean;
  /** Absent until the task runs. */
  readonly process?: ProcessIdentity;
}

/** Readable by any user of the container. */
const RESOLV_MODE = 0o644;
/**
 * As in Docker, every name is tried as given before the search domains, where a wildcard record
 * might answer for a service. Alpine gives up after `timeout` altogether and repeats a lost query
 * after `timeout / attempts`.
 */
const OPTIONS = ["ndots:0", "timeout:3", "attempts:3"];
/** `MAXNS` of resolv.h. */
const NAMESERVERS_MAX = 3;

export class TaskFiles {
  readonly #folder: string;
  readonly #hostResolvConf: string;
  readonly #logger: Logger;

  /** @param hostResolvConf path of the file whose search domains apply by default */
  constructor(folder: string, hostResolvConf: string, logger: Logger) {
    this.#folder = folder;
    this.#hostResolvConf = hostResolvConf;
    this.#logger = logger;
  }

  /** @returns the path of its `resolv.conf` */
  async prepare(
    taskId: TaskId,
    { resolvers, search, options, isMounted = false }: TaskDnsConfig,
    servers: readonly string[],
  ): Promise<string> {
    const folder = join(this.#folder, taskId);
    await makePrivateFolder(this.#folder);
    await mkdir(folder, { recursive: true });
    const path = join(folder, "resolv.conf");
    // As in Docker, `.` stands for no search domain.
    const domains = search.length > 0 ? search : hostSearchDomains(this.#hostResolvConf);
    const searched = domains.filter((domain) => domain !== ".");
    // Written in place, because a container may have the file mounted already.
    const lines = [
      ...servers.slice(0, NAMESERVERS_MAX).map((server) => `nameserver ${server}`),
      ...(searched.length === 0 ? [] : [`search ${searched.join(" ")}`]),
      // The last occurrence of an option wins, so the user's follow ours.
      `options ${[...OPTIONS, ...options].join(" ")}`,
    ];
    // Specs that an earlier release has stored may have line ends.
    await writeFile(path, lines.map((line) => `${line.replace(/[\n\r]/g, " ")}\n`).join(""), {
      mode: RESOLV_MODE,
    });
    await this.#write(taskId, {
      resolvers,
      isMounted,
      ...(servers.includes(ENGINE_RESOLVER) && { usesEngine: true }),
    });
    return path;
  }

  async recordProcess(taskId: TaskId, record: TaskRecord, pid: number): Promise<void> {
    const started = (await startTimeOf(pid)) ?? UNKNOWN_START;
    await this.#write(taskId, { ...record, process: { pid, started } });
  }

  /** Deletes the files of ended tasks, unless the engine still needs them to copy from a container. */
  async restore(): Promise<ReadonlyMap<TaskId, TaskRecord>> {
    const records = new Map<TaskId, TaskRecord>();
    for (const name of await entriesOf(this.#folder)) {
      const taskId = name as TaskId;
      const path = this.#recordPath(taskId);
      const record = await readReplaceableJson<TaskRecord>(path, this.#logger);
      const { process, ...ended } = record ?? { resolvers: [] };
      const hasEnded = process !== undefined && !(await isAlive(process));
      if (record !== undefined && !hasEnded) records.set(taskId, record);
      else if (ended.isMounted === true) records.set(taskId, ended);
      else await this.remove(taskId);
    }
    return records;
  }

  async remove(taskId: TaskId): Promise<void> {
    await rm(join(this.#folder, taskId), { recursive: true, force: true });
  }

  #recordPath(taskId: TaskId): string {
    return join(this.#folder, taskId, "task.json");
  }

  async #write(taskId: TaskId, record: TaskRecord): Promise<void> {
    await replaceFile(this.#recordPath(taskId), JSON.stringify(record), "soon");
  }
}

async function entriesOf(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch {
    return []; // the folder does not exist yet
  }
}
