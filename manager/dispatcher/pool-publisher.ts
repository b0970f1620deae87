/** Keeps the pool assignments of all nodes during one term, and passes their changes to the sessions. */
import type { NodeId } from "../../shared/model/ids.js";
import { isUnreported } from "../../shared/model/node.js";
import type { PoolAssignments } from "../../shared/model/standby/replication.js";
import { hasPooledCopies, poolsByNode } from "../scheduling/volumes/core/pool-assignments.js";
import type { StoreEvent } from "../store/core/change.js";
import { recordChange } from "../store/records/core/read-records.js";
import type { StoreReader } from "../store/store-access.js";

export interface PoolPublisherOptions {
  readonly store: Pick<StoreReader, "committed">;
  readonly sessions: ReadonlyMap<NodeId, { setPool(pool: PoolAssignments | undefined): void }>;
  /** `host:port` at which other nodes reach the node. */
  readonly addressOf: (nodeId: NodeId) => string;
}

export class PoolPublisher {
  readonly #options: PoolPublisherOptions;
  readonly #withPooledCopies = new Set<NodeId>();
  #pools: ReadonlyMap<NodeId, PoolAssignments> = new Map();

  constructor(options: PoolPublisherOptions) {
    this.#options = options;
  }

  start(): void {
    for (const { id } of this.#options.store.committed.nodes().filter(hasPooledCopies))
      this.#withPooledCopies.add(id);
    this.#publish();
  }

  /** The hello of a worker names its port, which its primaries may not have yet. */
  sessionStarted(nodeId: NodeId): void {
    if (this.#pools.has(nodeId)) this.#publish();
  }

  observe(events: readonly StoreEvent[]): void {
    let isAffected = false;
    for (const event of events) {
      if (event.type === "node") {
        if (event.before !== undefined) this.#withPooledCopies.delete(event.before.id);
        if (event.after && hasPooledCopies(event.after)) this.#withPooledCopies.add(event.after.id);
      }
      isAffected ||= this.#isAffectedBy(event);
    }
    if (isAffected) this.#publish();
  }

  #isAffectedBy(event: StoreEvent): boolean {
    if (event.type === "cluster") return true;
    if (event.type !== "node") {
      const kind = recordChange(event)?.kind;
      return kind === "volume" || kind === "volume-operation";
    }
    const node = event.after ?? event.before;
    if (node === undefined) return false;
    const hasReplications = node.description?.Replications !== undefined;
    const isInvolved = this.#pools.has(node.id) || this.#withPooledCopies.has(node.id);
    return isInvolved || hasReplications || isUnreported(event.before);
  }

  /** Without standbys and pooled copies, this reads no volume. */
  #publish(): void {
    const { addressOf, sessions, store } = this.#options;
    const before = this.#pools;
    this.#pools = poolsByNode(store.committed, this.#withPooledCopies, addressOf);
    for (const nodeId of new Set([...before.keys(), ...this.#pools.keys()]))
      sessions.get(nodeId)?.setPool(this.#pools.get(nodeId));
  }
}
