/**
 * Reads the logs of a service or a task from all nodes that have them, merged by time. A reader that
 * follows gets the ended tasks in that way, and then the lines of running and later tasks as they arrive.
 */
import { setMaxListeners } from "node:events";

import { abortable } from "../../../../shared/async/signals.js";
import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import { mergeLogs } from "../../../../shared/merge-logs.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { Task } from "../../../../shared/model/task.js";
import type { FilteredLogOptions } from "../../../../shared/model/task-log.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreReader, StoreWatcher, Watch } from "../../../store/store-access.js";
import {
  hasLog,
  isComplete,
  isSelected,
  type LogSelection,
  planReading,
} from "./core/log-selection.js";
import type { LogStreams } from "./log-streams.js";
import { type LogOutput, NodeLogReader, type NodeLogReaderOptions } from "./node-log-reader.js";
import { NodeLogSearch } from "./node-log-search.js";

export interface LogReaderOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly streams: Pick<LogStreams, "open">;
  readonly clock: Clock;
}

export interface LogRequest {
  readonly selection: LogSelection;
  readonly options: FilteredLogOptions;
  readonly output: LogOutput;
}

interface ReadResult {
  /** How many logs the nodes have of selected tasks that the store has forgotten. */
  readonly earlierCount: number;
}

const NO_OUTPUT: LogOutput = {
  write: () => Promise.resolve(),
  reportMissing: () => Promise.resolve(),
  reportUnsearched: () => Promise.resolve(),
};

export class LogReader {
  readonly #options: LogReaderOptions;
  readonly #closing = new AbortController();

  constructor(options: LogReaderOptions) {
    this.#options = options;
  }

  /**
   * Resolves once everything is written to the output; with `follow`, once no further line can come.
   * @throws the signal's reason; UnavailableError this manager is stopping
   */
  async read(request: LogRequest, signal: AbortSignal): Promise<ReadResult> {
    const ending = new AbortController();
    const until = AbortSignal.any([signal, this.#closing.signal, ending.signal]);
    // Every node has listeners; Node.js warns of a leak above ten.
    setMaxListeners(0, until);
    const reading = new Reading(this.#options, request, until);
    try {
      return await abortable(reading.run(), until);
    } finally {
      reading.close();
      ending.abort(new Error("the logs are read"));
    }
  }

  /**
   * The end of a task's log, without line feeds. It is empty if the task's node is not available.
   * @throws as `read`
   */
  async lastLines(taskId: TaskId, count: number, signal: AbortSignal): Promise<string[]> {
    const texts: Uint8Array[] = [];
    const output: LogOutput = {
      ...NO_OUTPUT,
      write(_origin, lines) {
        texts.push(...lines.map(({ text }) => text));
        return Promise.resolve();
      },
    };
    const options: FilteredLogOptions = {
      follow: false,
      streams: ["stdout", "stderr"],
      tail: count,
    };
    await this.read({ selection: { kind: "task", taskId }, options, output }, signal);
    const lines = Buffer.concat(texts).toString().split(/\r?\n/);
    return lines.at(-1) === "" ? lines.slice(0, -1) : lines;
  }

  /** Whether an available node has a log of this forgotten service or task. @throws as `read` */
  async isKept(reference: string, signal: AbortSignal): Promise<boolean> {
    const selection = { kind: "forgotten", reference } as const;
    const options: FilteredLogOptions = { follow: false, streams: ["stdout"], tail: 0 };
    const { earlierCount } = await this.read({ selection, options, output: NO_OUTPUT }, signal);
    return earlierCount > 0;
  }

  /** Ends all readings. */
  close(): void {
    this.#closing.abort(new UnavailableError("this manager is stopping"));
  }
}

class Reading {
  readonly #options: LogReaderOptions;
  readonly #request: LogRequest;
  readonly #signal: AbortSignal;
  readonly #nodes = new Map<NodeId, NodeLogReader>();
  /** The tasks whose logs were requested from their nodes. */
  readonly #requested = new Set<TaskId>();
  /** The followed tasks, until the search has ended. It may find them too, if they end meanwhile. */
  #followedDuringSearch: Set<TaskId> | undefined = new Set();
  #searched: Promise<unknown> = Promise.resolve();
  #watch: Watch | undefined;
  #resolve: () => void = () => undefined;
  #reject: (error: unknown) => void = () => undefined;

  constructor(options: LogReaderOptions, request: LogRequest, signal: AbortSignal) {
    this.#options = options;
    this.#request = request;
    this.#signal = signal;
  }

  async run(): Promise<ReadResult> {
    const { store } = this.#options;
    const { options, output, selection } = this.#request;
    const finished = new Promise<void>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (options.follow) this.#watch = store.watch(({ events }) => this.#observe(events));
    const { followed, searches } = planReading(store.committed, selection, options);
    if (selection.kind === "task" && !options.follow && searches.size === 0) {
      const { taskId } = selection;
      const nodeId = store.committed.task(taskId)?.nodeId ?? ("" as NodeId);
      await output.reportMissing({ taskId, nodeId }, `task ${taskId} has not started`);
    }
    const nodes: NodeLogSearch[] = [];
    for (const [nodeId, search] of searches) {
      for (const taskId of search.taskIds) this.#requested.add(taskId);
      const request = { ...options, follow: false, search };
      nodes.push(new NodeLogSearch({ ...this.#options, nodeId, output }, request));
    }
    this.#searched = this.#search(nodes);
    for (const task of followed) this.#follow(task, options);
    this.#finishIfComplete();
    await Promise.all([this.#searched, finished]);
    return { earlierCount: nodes.reduce((sum, node) => sum + node.earlierCount, 0) };
  }

  close(): void {
    this.#watch?.close();
  }

  async #search(nodes: readonly NodeLogSearch[]): Promise<void> {
    const logs = nodes.map((node) => ({ groups: node.groups(this.#signal) }));
    for await (const batch of mergeLogs(logs)) {
      for (const { lines, ...origin } of batch) {
        if (this.#followedDuringSearch?.has(origin.taskId) === true) continue;
        await this.#request.output.write(origin, lines);
      }
    }
    this.#followedDuringSearch = undefined;
  }

  #observe(events: readonly StoreEvent[]): void {
    const { options, selection } = this.#request;
    for (const event of events) {
      if (event.type !== "task") continue;
      const { before, after } = event;
      if (after === undefined && before !== undefined) this.#requested.delete(before.id);
      if (after === undefined || !isSelected(after, selection) || !hasLog(after)) continue;
      // The log is read from its first line, because the reader was there before the task.
      const { tail: _tail, since: _since, ...whole } = options;
      if (!this.#requested.has(after.id)) this.#follow(after, whole);
    }
    this.#finishIfComplete();
  }

  #follow({ id, nodeId }: Task, options: FilteredLogOptions): void {
    if (nodeId === undefined) return;
    this.#requested.add(id);
    this.#followedDuringSearch?.add(id);
    const node = this.#nodes.get(nodeId) ?? this.#createNode(nodeId);
    this.#nodes.set(nodeId, node);
    node.read({ ...options, taskId: id });
  }

  #createNode(nodeId: NodeId): NodeLogReader {
    const callbacks = { onIdle: () => this.#finishIfComplete(), onFailed: this.#reject };
    const output: NodeLogReaderOptions["output"] = {
      write: async (origin, lines) => {
        await this.#searched;
        await this.#request.output.write(origin, lines);
      },
      reportMissing: (origin, reason) => this.#request.output.reportMissing(origin, reason),
    };
    return new NodeLogReader({ ...this.#options, nodeId, output, ...callbacks }, this.#signal);
  }

  #finishIfComplete(): void {
    const { options, selection } = this.#request;
    if ([...this.#nodes.values()].some((node) => !node.isIdle)) return;
    if (options.follow && !isComplete(this.#options.store.committed, selection)) return;
    this.#resolve();
  }
}
