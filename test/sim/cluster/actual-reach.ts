/** Which nodes of a simulated cluster really reach which, to judge what the leader makes of probes. */
import type { ActualNodeState, ActualState } from "./actual-state.js";

/** Until a node that could reconnect has done so, and has answered a round of probes. */
const SETTLED_MS = 5_000;
/** Up to this size every node is a witness. */
const ALL_WITNESSES = 5;

/** A little less than two heartbeats. */
const IN_CONTACT_MS = 900;

export class ActualReach {
  readonly #facts: ActualState;
  /** When two other nodes last failed to reach it. */
  readonly #unreachedMs = new Map<ActualNodeState, number>();
  /** When any other node last failed to reach it, or lost packets of its probes. */
  readonly #missedMs = new Map<ActualNodeState, number>();
  /** The last `awakeMs` at which some node reached its daemon. */
  readonly #reachedAwakeMs = new Map<ActualNodeState, number>();
  /** Since when a witness without faults has reached the node's daemon, by both names. */
  readonly #witnessedSinceMs = new Map<string, number>();
  /** The last `awakeMs` at which the leader was in contact with no other host. */
  isolatedAwakeMs = Number.NEGATIVE_INFINITY;

  constructor(facts: ActualState) {
    this.#facts = facts;
  }

  tick(node: ActualNodeState): void {
    const { awakeMs, cluster, nodes } = this.#facts;
    if (!cluster.hasWitnesses) return;
    const { name, process } = node.worker;
    let unreached = 0;
    let isIsolated = true;
    for (const other of nodes.values()) {
      const isRemote = other.worker.name !== cluster.leader?.host;
      if (isRemote && other.endedMs === undefined && awakeMs - other.heardAwakeMs < IN_CONTACT_MS)
        isIsolated = false;
      if (other === node) continue;
      const isOpen = cluster.network.isOpen(name, other.worker.name);
      const isReached = isOpen && process?.state === "awake";
      if (!isOpen) unreached++;
      if (!isOpen || other.worker.probeLoss === "packets") this.#missedMs.set(node, cluster.nowMs);
      if (isReached) this.#reachedAwakeMs.set(node, awakeMs);
      const pair = `${other.worker.name}>${name}`;
      if (!isReached || !this.#isSoundWitness(other)) this.#witnessedSinceMs.delete(pair);
      else if (!this.#witnessedSinceMs.has(pair)) this.#witnessedSinceMs.set(pair, cluster.nowMs);
    }
    if (unreached >= 2) this.#unreachedMs.set(node, cluster.nowMs);
    if (isIsolated) this.isolatedAwakeMs = awakeMs;
  }

  wasUnreachable(node: ActualNodeState, withinMs: number): boolean {
    return this.#facts.cluster.nowMs - (this.#unreachedMs.get(node) ?? -Infinity) < withinMs;
  }

  wasMissed(node: ActualNodeState, withinMs: number): boolean {
    return this.#facts.cluster.nowMs - (this.#missedMs.get(node) ?? -Infinity) < withinMs;
  }

  reachedAwakeMs(node: ActualNodeState): number {
    return this.#reachedAwakeMs.get(node) ?? -Infinity;
  }

  /** A node from which the leader must know by now that this one is reachable. */
  witnessOf({ worker }: ActualNodeState): string | undefined {
    const { nowMs, workers } = this.#facts.cluster;
    const sinceMs = (name: string): number =>
      this.#witnessedSinceMs.get(`${name}>${worker.name}`) ?? nowMs;
    return workers.find(({ name }) => nowMs - sinceMs(name) >= SETTLED_MS)?.name;
  }

  #isSoundWitness({ healthySinceMs, worker }: ActualNodeState): boolean {
    const { leader, managers, workers } = this.#facts.cluster;
    const { name, probeLoss, state } = worker;
    return (
      (workers.length <= ALL_WITNESSES || managers.some(({ host }) => host === name)) &&
      healthySinceMs !== undefined &&
      probeLoss !== "results" &&
      state.kind === "connected" &&
      state.address === leader?.host
    );
  }
}
