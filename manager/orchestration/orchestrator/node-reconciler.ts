/**
 * Reconciles the tasks of a node after the node has changed: requeues the affected services, evicts
 * tasks beyond a reduced capacity, and marks tasks as orphaned after a day of downtime. Part of the
 * orchestrator: runs on the leader, with new timers each term.
 */
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { isGlobal } from "../../../shared/model/service.js";
import type { Random } from "../../../shared/ports/random.js";
import type { KeyedLoop, LoopContext } from "../../leader/loops/loop.js";
import { WorkQueue } from "../../leader/loops/work-queue.js";
import { servicesWithDataOn } from "../../scheduling/volumes/core/affected-services.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { planEvictions } from "./core/evictions.js";
import { planOrphans } from "./core/orphans.js";
import { rebalanceSettings } from "./core/rebalancer/rebalance-settings.js";
import { isReplacingTasks } from "./core/updater/update-settings.js";
import { ACTIONS_PER_COMMAND, executeAction } from "./execute-action.js";

/**
 * A changed node is checked again after this time: a placement decided before the change may be
 * committed after it. Placing takes a fraction of this.
 */
const RECHECK_MS = 2_000;
/**
 * Many nodes are reconciled at once, because nodes that are lost together share their services,
 * which would otherwise be planned again for each node.
 */
const NODES_AT_ONCE = 256;

export class NodeReconciler implements KeyedLoop<NodeId> {
  readonly name = "node reconciler";
  readonly concurrency = NODES_AT_ONCE;
  readonly queue: WorkQueue<NodeId>;
  readonly #options: NodeReconcilerOptions;
  /** The nodes that have changed in this term. */
  readonly #changed = new Set<NodeId>();
  readonly #downSinceMs = new Map<NodeId, number>();

  constructor(options: NodeReconcilerOptions) {
    this.#options = options;
    this.queue = new WorkQueue(options.clock);
  }

  /**
   * Enqueues a node without its services. At the start of a term, all services are reconciled
   * anyway.
   */
  enqueueUnchanged(nodeId: NodeId): void {
    this.queue.enqueue(nodeId);
  }

  enqueueChanged(nodeId: NodeId): void {
    this.#changed.add(nodeId);
    this.queue.enqueue(nodeId);
    this.queue.enqueueAfter(nodeId, RECHECK_MS);
  }

  /** How long the node has been observed down; undefined if it is not. */
  downForMs(nodeId: NodeId): number | undefined {
    const sinceMs = this.#downSinceMs.get(nodeId);
    return sinceMs === undefined ? undefined : this.#options.clock.nowMs() - sinceMs;
  }

  async pass(nodeId: NodeId): Promise<void> {
    const { store, enqueueService } = this.#options;
    const view = store.committed;
    if (this.#changed.has(nodeId))
      for (const serviceId of affectedServices(view, nodeId)) enqueueService(serviceId);
    if (view.node(nodeId) === undefined) this.#changed.delete(nodeId);
    const downForMs = this.#downForMs(nodeId, view);
    const remaining = await store.update((tx) => this.#applyChanges(tx, nodeId, downForMs));
    if (remaining > 0) this.queue.enqueue(nodeId);
  }

  /** @returns the number of changes that did not fit into the command */
  #applyChanges(tx: Transaction, nodeId: NodeId, downForMs: number): number {
    const { clock, random } = this.#options;
    const time = { nowMs: clock.nowMs(), atMs: tx.atMs };
    const orphans = planOrphans(tx.view, nodeId, { downForMs, atMs: tx.atMs });
    if (orphans.wakeInMs !== undefined) this.queue.enqueueAfter(nodeId, orphans.wakeInMs);
    const { evictions, outcome } = planEvictions(tx.view, nodeId, time);
    if (outcome === "retry") this.queue.enqueueAfter(nodeId, RECHECK_MS);
    for (const change of orphans.changes.slice(0, ACTIONS_PER_COMMAND)) tx.apply(change);
    for (const eviction of evictions.slice(0, ACTIONS_PER_COMMAND))
      executeAction(tx, eviction, random);
    return Math.max(orphans.changes.length, evictions.length) - ACTIONS_PER_COMMAND;
  }

  #downForMs(nodeId: NodeId, view: StoreView): number {
    const nowMs = this.#options.clock.nowMs();
    if (view.node(nodeId)?.status.state !== "down") {
      this.#downSinceMs.delete(nodeId);
      return 0;
    }
    const sinceMs = this.#downSinceMs.get(nodeId) ?? nowMs;
    this.#downSinceMs.set(nodeId, sinceMs);
    return nowMs - sinceMs;
  }
}

export interface NodeReconcilerOptions extends LoopContext {
  readonly random: Random;
  readonly enqueueService: (serviceId: ServiceId) => void;
}

/**
 * Services with tasks on the node, global services, those that its volumes or directories may concern, those
 * whose update or rebalance may wait for it, and with automatic rebalancing all services, which could move tasks there.
 */
function affectedServices(view: StoreView, nodeId: NodeId): ReadonlySet<ServiceId> {
  const spreads = rebalanceSettings(view).when === "on-return";
  const candidates = view
    .services()
    .filter((service) => spreads || isGlobal(service) || isReplacingTasks(service));
  return new Set([
    ...view.tasksOfNode(nodeId).map(({ serviceId }) => serviceId),
    ...servicesWithDataOn(view, nodeId),
    ...candidates.map(({ id }) => id),
  ]);
}
