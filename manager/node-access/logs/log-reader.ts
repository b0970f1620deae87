/**
 * Reads the logs of a service or a task from all nodes that have them, in order within each task. A
 * reader that follows a service also gets the tasks that start later.
 */
import { setMaxListeners } from "node:events";

import { abortable } from "../../../shared/async/signals.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreReader, StoreWatcher, Watch } from "../../store/store-access.js";
import {
  hasLog,
  isComplete,
  isSelected,
  type LogSelection,
  selectedTasks,
} from "./core/log-selection.js";
import type { LogStreams } from "./log-streams.js";
import { type LogOutput, NodeLogReader } from "./node-log-reader.js";

export interface LogReaderOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly streams: Pick<LogStreams, "open">;
  readonly clock: Clock;
}

export interface LogRequest {
  readonly selection: LogSelection;
  readonly options: LogOptions;
  readonly output: LogOutput;
}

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
  async read(request: LogRequest, signal: AbortSignal): Promise<void> {
    const ending = new AbortController();
    const until = AbortSignal.any([signal, this.#closing.signal, ending.signal]);
    // Every node has listeners; Node.js warns of a leak above ten.
    setMaxListeners(0, until);
    const reading = new Reading(this.#options, request, until);
    try {
      await abortable(reading.run(), until);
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
      write(_origin, lines) {
        texts.push(...lines.map(({ text }) => text));
        return Promise.resolve();
      },
      reportMissing: () => Promise.resolve(),
    };
    const options: LogOptions = { follow: false, streams: ["stdout", "stderr"], tail: count };
    await this.read({ selection: { kind: "task", taskId }, options, output }, signal);
    const lines = Buffer.concat(texts).toString().split(/\r?\n/);
    return lines.at(-1) === "" ? lines.slice(0, -1) : lines;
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
  #watch: Watch | undefined;
  #resolve: () => void = () => undefined;
  #reject: (error: unknown) => void = () => undefined;

  constructor(options: LogReaderOptions, request: LogRequest, signal: AbortSignal) {
    this.#options = options;
    this.#request = request;
    this.#signal = signal;
  }

  async run(): Promise<void> {
    const { store } = this.#options;
    const { options, output, selection } = this.#request;
    const finished = new Promise<void>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (options.follow) this.#watch = store.watch(({ events }) => this.#observe(events));
    const tasks = selectedTasks(store.committed, selection);
    for (const task of tasks) if (hasLog(task)) this.#read(task, options);
    if (selection.kind === "task" && !options.follow && this.#requested.size === 0) {
      const { taskId } = selection;
      const [{ nodeId = "" as NodeId } = {}] = tasks;
      await output.reportMissing({ taskId, nodeId }, `task ${taskId} has not started`);
    }
    this.#finishIfComplete();
    await finished;
  }

  close(): void {
    this.#watch?.close();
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
      if (!this.#requested.has(after.id)) this.#read(after, whole);
    }
    this.#finishIfComplete();
  }

  #read({ id, nodeId }: Task, options: LogOptions): void {
    if (nodeId === undefined) return;
    this.#requested.add(id);
    const node = this.#nodes.get(nodeId) ?? this.#createNode(nodeId);
    this.#nodes.set(nodeId, node);
    node.read({ ...options, taskId: id });
  }

  #createNode(nodeId: NodeId): NodeLogReader {
    const callbacks = { onIdle: () => this.#finishIfComplete(), onFailed: this.#reject };
    const { output } = this.#request;
    return new NodeLogReader({ ...this.#options, nodeId, output, ...callbacks }, this.#signal);
  }

  #finishIfComplete(): void {
    const { options, selection } = this.#request;
    if ([...this.#nodes.values()].some((node) => !node.isIdle)) return;
    if (options.follow && !isComplete(this.#options.store.committed, selection)) return;
    this.#resolve();
  }
}
