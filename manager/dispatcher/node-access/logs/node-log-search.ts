/** Asks one node for the lines that its tasks have written so far. */
import { ClusterError, UnavailableError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { TaskLines } from "../../../../shared/model/task-log.js";
import type { SearchLogsRequest } from "../../../../shared/rpc/logs-rpc.js";
import { canSearch, checkFilters, OUTAGE_LIMIT_MS, RETRY_DELAY_MS } from "./log-streams.js";
import type { LogOutput, NodeLogReaderOptions } from "./node-log-reader.js";

type NodeLogSearchOptions = Omit<NodeLogReaderOptions, "onFailed" | "onIdle"> & {
  readonly output: LogOutput;
};
type NodeLines = TaskLines & { readonly nodeId: NodeId };

export class NodeLogSearch {
  /** How many logs of earlier tasks the node has. It is known after the last group. */
  earlierCount = 0;
  readonly #options: NodeLogSearchOptions;
  readonly #request: SearchLogsRequest;
  /** The task of the last line that the reader has received. */
  #lastTaskId: TaskId | undefined;

  constructor(options: NodeLogSearchOptions, request: SearchLogsRequest) {
    this.#options = options;
    this.#request = request;
  }

  /** The output gets a report of whatever is missing. @throws the signal's reason */
  async *groups(signal: AbortSignal): AsyncIterable<NodeLines> {
    const { clock, nodeId } = this.#options;
    const startedMs = clock.nowMs();
    for (;;) {
      try {
        for await (const group of this.#readFromAgent(signal)) {
          this.#lastTaskId = group.taskId;
          yield { ...group, nodeId };
        }
        return;
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof ClusterError)) throw error;
        if (!this.#shouldRetry(error, clock.nowMs() - startedMs)) {
          await this.#reportOutage(error);
          return;
        }
      }
      await clock.sleep(RETRY_DELAY_MS, signal);
    }
  }

  async *#readFromAgent(signal: AbortSignal): AsyncIterable<TaskLines> {
    const { nodeId, output, streams } = this.#options;
    const { search, ...options } = this.#request;
    const stream = await streams.open(nodeId, signal);
    try {
      const unread = new Set(search.taskIds);
      if (unread.size > 0) checkFilters(stream, options);
      if (canSearch(stream)) stream.send(this.#request);
      else for (const taskId of unread) stream.send({ ...options, taskId });
      while (canSearch(stream) || unread.size > 0) {
        const message = await stream.next(signal);
        if (message === undefined) throw new UnavailableError("its agent has disconnected");
        if (message.kind === "searched") {
          this.earlierCount = message.earlierCount;
          return;
        }
        if (message.kind === "found")
          yield* message.groups.filter((group) => this.#isRequested(group));
        if (message.kind === "lines" && unread.has(message.taskId)) yield message;
        if (message.kind !== "end") continue;
        const { error, taskId } = message;
        unread.delete(taskId);
        if (error !== undefined)
          await output.reportMissing({ taskId, nodeId }, `task ${taskId}: ${error}`);
      }
    } finally {
      stream.close();
    }
  }

  /** A node cannot speak for the tasks of other nodes. */
  #isRequested({ earlier, taskId }: TaskLines): boolean {
    const { nodeId, store } = this.#options;
    const { search } = this.#request;
    if (earlier === undefined) return search.taskIds.includes(taskId);
    return (
      search.earlier !== undefined && (store.committed.task(taskId)?.nodeId ?? nodeId) === nodeId
    );
  }

  #shouldRetry({ code }: ClusterError, elapsedMs: number): boolean {
    const { nodeId, store } = this.#options;
    // A second search would repeat lines.
    if (this.#lastTaskId !== undefined) return false;
    // The lines of all other nodes wait meanwhile, and this node may have none.
    if (this.#request.search.taskIds.length === 0) return false;
    const state = store.committed.node(nodeId)?.status.state ?? "down";
    return state !== "down" && code !== "failed-precondition" && elapsedMs < OUTAGE_LIMIT_MS;
  }

  async #reportOutage(error: ClusterError): Promise<void> {
    const { nodeId, output, store } = this.#options;
    const node = store.committed.node(nodeId);
    if (node === undefined) return;
    const cause = node.status.state === "down" ? "it is down" : error.message;
    const reason = `node ${nodeHostname(node)} is not available: ${cause}`;
    const taskId = this.#lastTaskId ?? this.#request.search.taskIds[0];
    if (taskId === undefined) await output.reportUnsearched(nodeId, reason);
    else await output.reportMissing({ taskId, nodeId }, reason);
  }
}
