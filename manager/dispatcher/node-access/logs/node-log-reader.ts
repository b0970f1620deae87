/**
 * Follows the logs of one node's tasks for one reader. After a lost connection it continues after the
 * last line that the reader has received.
 */
import { ClusterError, UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { EarlierTask, LogLine } from "../../../../shared/model/task-log.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { LogMessage, ReadLogRequest } from "../../../../shared/rpc/logs-rpc.js";
import type { StoreReader } from "../../../store/store-access.js";
import {
  checkFilters,
  type LogStreams,
  type NodeLogStream,
  OUTAGE_LIMIT_MS,
  RETRY_DELAY_MS,
} from "./log-streams.js";

export interface LogOrigin {
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  readonly earlier?: EarlierTask;
}

/** Receives the lines of one reader's request. */
export interface LogOutput {
  /** Resolves once the reader can take more. Calls may overlap; those of one task do not. */
  write(origin: LogOrigin, lines: readonly LogLine[]): Promise<void>;
  /** The log of this task, and possibly of others on its node, cannot be read. */
  reportMissing(origin: LogOrigin, reason: string): Promise<void>;
  /** A node that has none of the stored tasks cannot be asked for earlier ones. */
  reportUnsearched(nodeId: NodeId, reason: string): Promise<void>;
}

export interface NodeLogReaderOptions {
  readonly nodeId: NodeId;
  readonly store: StoreReader;
  readonly streams: Pick<LogStreams, "open">;
  readonly clock: Clock;
  readonly output: Pick<LogOutput, "reportMissing" | "write">;
  /** Called when all requested logs are read. */
  readonly onIdle: () => void;
  /** @param error the signal's reason, or a bug */
  readonly onFailed: (error: unknown) => void;
}

interface Outage {
  readonly sinceMs: number;
  readonly isReported: boolean;
}

export class NodeLogReader {
  readonly #options: NodeLogReaderOptions;
  readonly #signal: AbortSignal;
  /** The logs that are not read to the end yet, with the position of the reader. */
  readonly #requests = new Map<TaskId, ReadLogRequest>();
  #stream: NodeLogStream | undefined;
  #activity: "idle" | "reading" = "idle";
  #outage: Outage | undefined;

  constructor(options: NodeLogReaderOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  get isIdle(): boolean {
    return this.#activity === "idle";
  }

  read(request: ReadLogRequest): void {
    this.#requests.set(request.taskId, request);
    this.#stream?.send(request);
    if (this.#activity === "reading") return;
    this.#activity = "reading";
    this.#run().catch(this.#options.onFailed);
  }

  async #run(): Promise<void> {
    const { clock, onIdle } = this.#options;
    while (this.#requests.size > 0) {
      const startedMs = clock.nowMs();
      try {
        await this.#readFromAgent();
      } catch (error) {
        this.#signal.throwIfAborted();
        if (!(error instanceof ClusterError)) throw error;
        this.#outage ??= { sinceMs: startedMs, isReported: false };
        await this.#handleOutage(this.#outage, error);
        if (this.#requests.size > 0) await clock.sleep(RETRY_DELAY_MS, this.#signal);
      }
    }
    this.#activity = "idle";
    onIdle();
  }

  async #readFromAgent(): Promise<void> {
    const { nodeId, streams } = this.#options;
    const stream = await streams.open(nodeId, this.#signal);
    try {
      for (const request of this.#requests.values()) {
        checkFilters(stream, request);
        stream.send(request);
      }
      this.#stream = stream;
      while (this.#requests.size > 0) {
        const message = await stream.next(this.#signal);
        if (message === undefined) throw new UnavailableError("its agent has disconnected");
        this.#outage = undefined;
        await this.#receive(message);
      }
    } finally {
      this.#stream = undefined;
      stream.close();
    }
  }

  async #receive(message: LogMessage): Promise<void> {
    const { nodeId, output } = this.#options;
    if (message.kind !== "lines" && message.kind !== "end") return;
    const { taskId } = message;
    const request = this.#requests.get(taskId);
    if (request === undefined) return;
    if (message.kind === "lines") {
      await output.write({ taskId, nodeId }, message.lines);
      this.#requests.set(taskId, { ...request, cursor: message.cursor });
      return;
    }
    this.#requests.delete(taskId);
    if (message.error !== undefined)
      await output.reportMissing({ taskId, nodeId }, `task ${taskId}: ${message.error}`);
  }

  /** Reports an outage once, unless it is short. A follower waits for the node to return. */
  async #handleOutage({ sinceMs, isReported }: Outage, error: ClusterError): Promise<void> {
    const { clock, nodeId, output, store } = this.#options;
    const view = store.committed;
    const node = view.node(nodeId);
    for (const taskId of this.#requests.keys())
      if (node === undefined || view.task(taskId) === undefined) this.#requests.delete(taskId);
    const [request] = this.#requests.values();
    if (request === undefined || node === undefined) return;
    const isDown = node.status.state === "down";
    const isShort = clock.nowMs() - sinceMs < OUTAGE_LIMIT_MS;
    if (isShort && !isDown && error.code !== "failed-precondition") return;
    this.#outage = { sinceMs, isReported: true };
    const reason = isDown ? "it is down" : error.message;
    if (!isReported)
      await output.reportMissing(
        { taskId: request.taskId, nodeId },
        `node ${nodeHostname(node)} is not available: ${reason}`,
      );
  }
}
