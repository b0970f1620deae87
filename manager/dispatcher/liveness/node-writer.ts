/**
 * Writes the nodes' liveness and reported descriptions to the store. Level-triggered: the status at
 * the time of the write is stored, and a failed write is repeated at the next check.
 */
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { ClusterError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import {
  asUnreported,
  isUnreported,
  type Node,
  type NodeStatus,
} from "../../../shared/model/node.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { StoreWriter, Transaction } from "../../store/store-access.js";
import type { Liveness } from "./core/liveness.js";

/** The store accepts 1,000 changes per command. */
const NODES_PER_PROPOSAL = 500;
const TASKS_PER_PROPOSAL = 500;

export interface NodeWriterOptions {
  readonly store: StoreWriter;
  readonly logger: Logger;
  readonly liveness: Liveness;
  /** These nodes are down on the store's head: what is proposed now commits in the same round. */
  readonly onDownProposed?: (nodeIds: readonly NodeId[]) => void;
}

export class NodeWriter {
  readonly #store: StoreWriter;
  readonly #logger: Logger;
  readonly #liveness: Liveness;
  readonly #onDownProposed: NodeWriterOptions["onDownProposed"];
  readonly #changed = new Set<NodeId>();

  constructor(options: NodeWriterOptions) {
    this.#onDownProposed = options.onDownProposed;
    this.#store = options.store;
    this.#logger = options.logger;
    this.#liveness = options.liveness;
  }

  /** The status of these nodes has changed and must be written. */
  enqueue(nodeIds: readonly NodeId[]): void {
    for (const nodeId of nodeIds) {
      this.#changed.add(nodeId);
      this.#logger.info({ nodeId, ...this.#liveness.statusOf(nodeId) }, "a node's state changed");
    }
  }

  /** Writes the changed statuses; those that fail are kept for the next call. */
  async write(): Promise<void> {
    const nodeIds = [...this.#changed];
    for (let from = 0; from < nodeIds.length; from += NODES_PER_PROPOSAL) {
      const batch = nodeIds.slice(from, from + NODES_PER_PROPOSAL);
      for (const nodeId of batch) this.#changed.delete(nodeId);
      try {
        const written = this.#store.update((tx) => {
          for (const nodeId of batch) this.#writeStatus(tx, nodeId);
        });
        this.#onDownProposed?.(batch.filter((id) => this.#liveness.statusOf(id)?.state === "down"));
        await written;
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        this.#logger.warn(
          { reason: error.message, nodes: batch.length },
          "cannot write node states, retrying",
        );
        for (const nodeId of batch) this.#changed.add(nodeId);
      }
    }
  }

  /**
   * Stores the node's reported address and description with its liveness status. Writes nothing if
   * the store is up to date, as after a change of leader. Without a description the stored one is
   * kept.
   * @throws NotFoundError if the node was removed.
   */
  async register(
    nodeId: NodeId,
    reported: { readonly address: string; readonly description?: NodeDescription },
  ): Promise<void> {
    await this.#store.update((tx) => {
      const node = tx.view.node(nodeId);
      if (node === undefined) throw new NotFoundError("node", nodeId);
      const live = {
        ...node.status,
        ...this.#liveness.statusOf(nodeId),
        address: reported.address,
      };
      const status = reported.description === undefined ? keepingMark(node, live) : live;
      const { description = node.description } = reported;
      const before = [node.status, node.description];
      if (canonicalText([status, description]) === canonicalText(before)) return;
      const change = { kind: "observe-node", nodeId, status } as const;
      tx.apply(description === undefined ? change : { ...change, description });
    });
  }

  /**
   * Marks a node that leaves the cluster as down and its tasks as ended.
   * @throws NotFoundError if the node was removed.
   */
  async leave(nodeId: NodeId): Promise<void> {
    for (let isIncomplete = true; isIncomplete;) {
      isIncomplete = await this.#store.update((tx) => {
        if (tx.view.node(nodeId) === undefined) throw new NotFoundError("node", nodeId);
        this.#writeStatus(tx, nodeId); // first, so that no new task is placed here
        const running = tx.view
          .tasksOfNode(nodeId)
          .filter((task) => !isTerminal(task.status.state));
        for (const { id: taskId, status } of running.slice(0, TASKS_PER_PROPOSAL)) {
          const ended = {
            state: "shutdown",
            atMs: tx.atMs,
            message: "the node left the cluster",
          } as const;
          const { container } = status;
          tx.apply({
            kind: "observe-task",
            taskId,
            status: { ...ended, ...(container && { container }) },
          });
        }
        return running.length > TASKS_PER_PROPOSAL;
      });
    }
  }

  #writeStatus(tx: Transaction, nodeId: NodeId): void {
    const node = tx.view.node(nodeId);
    const current = this.#liveness.statusOf(nodeId);
    if (node === undefined || current === undefined) return;
    const { state, message, address } = node.status;
    const status = keepingMark(node, { ...current, address });
    if (state === status.state && message === status.message) return;
    tx.apply({ kind: "observe-node", nodeId, status });
  }
}

/** Only a description says which volumes a node of a restored state has now. */
function keepingMark(node: Node, status: NodeStatus): NodeStatus {
  return isUnreported(node) ? asUnreported(status) : status;
}
