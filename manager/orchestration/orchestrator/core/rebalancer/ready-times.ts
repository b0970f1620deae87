/**
 * How long nodes have been ready for new tasks, as observed by this leader. The time restarts when
 * a node becomes unavailable, and under a new leader.
 */
import type { NodeId } from "../../../../../shared/model/ids.js";
import { type Node, nodeAvailability } from "../../../../../shared/model/node.js";

export interface ReadyTimes {
  /** 0 if the node is not ready. */
  readonly readyForMs: (nodeId: NodeId) => number;
}

/** These times apply where the leader's observations are not available. */
export const NO_READY_TIMES: ReadyTimes = { readyForMs: () => 0 };

export class ReadyTimeTracker {
  readonly #sinceMs = new Map<NodeId, number>();

  observe(node: Node, nowMs: number): void {
    const isReady = node.status.state === "ready" && nodeAvailability(node) === "active";
    if (!isReady) this.forget(node.id);
    else if (!this.#sinceMs.has(node.id)) this.#sinceMs.set(node.id, nowMs);
  }

  forget(nodeId: NodeId): void {
    this.#sinceMs.delete(nodeId);
  }

  at(nowMs: number): ReadyTimes {
    return { readyForMs: (nodeId) => nowMs - (this.#sinceMs.get(nodeId) ?? nowMs) };
  }
}
