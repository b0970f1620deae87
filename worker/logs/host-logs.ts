/** Reads the logs of this host's tasks from the engine or the archive, whichever has them. */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { type MergedLog, mergeLogs } from "../../shared/merge-logs.js";
import type { TaskId } from "../../shared/model/ids.js";
import type {
  EarlierSelection,
  FilteredLogOptions,
  LogLines,
  LogOptions,
  TaskLines,
} from "../../shared/model/task-log.js";
import type { SearchLogsRequest } from "../../shared/rpc/logs-rpc.js";
import type { LogSource } from "../engine/engine.js";
import type { KeptLog } from "./core/retention.js";
import { filterLog } from "./filter-log.js";
import type { LineMatcher } from "./line-matcher.js";
import type { LogArchive } from "./log-archive.js";

/** Commands show this much of an id. A shorter reference is more likely the name of a service. */
const SHORT_ID_LENGTH = 12;

export interface HostLogsOptions {
  readonly source: LogSource;
  readonly archive: Pick<LogArchive, "logs" | "read">;
  readonly matcher: LineMatcher;
  /** Aborts when the reader is gone. */
  readonly signal: AbortSignal;
  /** Called when a log cannot be read. A search continues with the other logs. */
  readonly onFailed: (taskId: TaskId, error: unknown) => void;
}

interface SearchResult {
  readonly batches: AsyncIterable<readonly TaskLines[]>;
  readonly earlierCount: number;
}

/** Each reader has its own instance. */
export class HostLogs {
  readonly #options: HostLogsOptions;

  constructor(options: HostLogsOptions) {
    this.#options = options;
  }

  /** @throws as `filterLog` */
  read(taskId: TaskId, options: FilteredLogOptions): AsyncIterable<LogLines> {
    return filterLog(
      { ...this.#options, read: (part) => this.#readUnfiltered(taskId, part) },
      options,
    );
  }

  async search({ search, ...options }: SearchLogsRequest): Promise<SearchResult> {
    const { earlier: selection, taskIds } = search;
    const named = taskIds.map((taskId) => ({
      groups: this.#groupsOf({ taskId }, this.read(taskId, options)),
    }));
    const kept = selection === undefined ? [] : await this.#select(selection, new Set(taskIds));
    const earlier = await this.#earlierLogs(kept, options);
    return { batches: mergeLogs([...earlier, ...named]), earlierCount: kept.length };
  }

  /** The engine comes first, because the archive may have only the end of a log. */
  async *#readUnfiltered(taskId: TaskId, options: LogOptions): AsyncIterable<LogLines> {
    const { archive, signal, source } = this.#options;
    let cursor: string | undefined;
    let failure: ClusterError | undefined;
    try {
      for await (const lines of source.readLog(taskId, options, signal)) {
        cursor = lines.cursor;
        yield lines;
      }
      if (cursor !== undefined) return;
    } catch (error) {
      if (signal.aborted || !(error instanceof ClusterError)) throw error;
      failure = error;
    }
    const log = (await archive.logs()).get(taskId);
    if (log?.firstTime !== undefined && cursor === undefined) yield* archive.read(log, options);
    else if (failure !== undefined) throw failure;
  }

  /** @returns the newest log first */
  async #select(
    { reference, slot }: EarlierSelection,
    named: ReadonlySet<TaskId>,
  ): Promise<KeptLog[]> {
    const isReferenced = ({ serviceId, serviceName, taskId }: KeptLog): boolean =>
      serviceName === reference ||
      serviceId === reference ||
      (reference.length >= SHORT_ID_LENGTH && taskId.startsWith(reference));
    return [...(await this.#options.archive.logs()).values()]
      .filter((log) => isReferenced(log) && !named.has(log.taskId))
      .filter((log) => slot === undefined || log.slot === slot)
      .sort((a, b) => b.endedAtMs - a.endedAtMs);
  }

  /** The earlier tasks of a slot share one `tail`: a crash loop has thousands of them. */
  async #earlierLogs(
    newestFirst: readonly KeptLog[],
    options: FilteredLogOptions,
  ): Promise<MergedLog<TaskLines>[]> {
    const remainingBySlot = new Map<number, number>();
    const logs: MergedLog<TaskLines>[] = [];
    for (const log of newestFirst) {
      let tail = remainingBySlot.get(log.slot) ?? options.tail;
      if (tail !== undefined && tail > 0) {
        let count = 0;
        for await (const { lines } of this.#readEarlier(log, { ...options, tail }))
          count += lines.length;
        remainingBySlot.set(log.slot, Math.max(0, tail - count));
        if (count === 0) tail = 0;
      }
      if (tail === 0) continue;
      const groups = this.#readEarlier(log, { ...options, ...(tail !== undefined && { tail }) });
      logs.push({ firstTime: log.firstTime ?? "", groups });
    }
    return logs.reverse();
  }

  #readEarlier(log: KeptLog, options: FilteredLogOptions): AsyncIterable<TaskLines> {
    const { serviceId, serviceName, slot, taskId } = log;
    const read = (part: LogOptions): AsyncIterable<LogLines> =>
      log.firstTime === undefined
        ? this.#readUnfiltered(taskId, part)
        : this.#options.archive.read(log, part);
    const task = { taskId, earlier: { serviceId, serviceName, slot } };
    return this.#groupsOf(task, filterLog({ ...this.#options, read }, options));
  }

  async *#groupsOf(
    task: Omit<TaskLines, "lines">,
    log: AsyncIterable<LogLines>,
  ): AsyncIterable<TaskLines> {
    const { onFailed, signal } = this.#options;
    try {
      for await (const { lines } of log) yield { ...task, lines };
    } catch (error) {
      signal.throwIfAborted();
      onFailed(task.taskId, error);
    }
  }
}
