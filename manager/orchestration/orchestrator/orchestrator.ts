/**
 * The orchestrator: watches the store, compares each changed service's spec with its tasks, and
 * applies the difference.
 *
 * Runs on the leader, one instance per term. Its only own state is timers (restart delays, node
 * downtime), which restart with each term; everything else is read from the store, inside the
 * transaction that changes it.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import { DAY_MS } from "../../../shared/core/time.js";
import { minAvailable } from "../../../shared/model/availability.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { hasMembers } from "../../../shared/model/replicated-volumes.js";
import type { Random } from "../../../shared/ports/random.js";
import type { KeyedLoop, LoopContext } from "../../leader/loops/loop.js";
import { WorkQueue } from "../../leader/loops/work-queue.js";
import { updateInBatches } from "../../store/batches.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { Transaction } from "../../store/store-access.js";
import type { TrafficTable } from "../canaries/traffic-table.js";
import { CanaryJudge } from "./canary-judge.js";
import { ClockJumps } from "./clock-jumps.js";
import type { Action } from "./core/action.js";
import { affectedBy, type AffectedObjects, allObjects } from "./core/affected-objects.js";
import type { LeaderObservations } from "./core/leader-observations.js";
import type { OrchestrationFeature } from "./core/orchestration-feature.js";
import { ReadyTimeTracker } from "./core/rebalancer/ready-times.js";
import { NO_TIMERS, reconcileService, type ServiceTimers } from "./core/reconcile-service.js";
import { isUpdateInProgress } from "./core/updater/update-settings.js";
import { ACTIONS_PER_COMMAND, executeAction } from "./execute-action.js";
import { NodeReconciler } from "./node-reconciler.js";

export interface OrchestratorOptions extends LoopContext {
  readonly features: readonly OrchestrationFeature[];
  readonly random: Random;
}

/** Services reconciled concurrently: their commands share disk syncs. */
const SERVICES_AT_ONCE = 64;
/**
 * Plans of several commands that are written concurrently. Users' writes wait behind them in the
 * log.
 */
const LARGE_PLANS_AT_ONCE = 2;

/**
 * Planning a service with 100,000 tasks takes almost 100 ms, and its tasks report continuously.
 * Events within three times the duration of the last plan are batched, so that planning uses at
 * most a quarter of the event loop.
 */
const COOLDOWN_FACTOR = 3;
/** Faster plans get no cooldown, because batching would gain less than the delay costs. */
const FAST_PLAN_MS = 5;

/** A timer of Node.js cannot wait for more than 24 days. */
const WAIT_MAX_MS = 7 * DAY_MS;

export class Orchestrator implements KeyedLoop<ServiceId> {
  readonly name = "orchestrator";
  readonly concurrency = SERVICES_AT_ONCE;
  readonly queue: WorkQueue<ServiceId>;
  readonly #options: OrchestratorOptions;
  readonly #nodes: NodeReconciler;
  readonly #canaries: CanaryJudge;
  readonly #clockJumps: ClockJumps;
  readonly #timers = new Map<ServiceId, ServiceTimers>();
  readonly #cooldownUntilMs = new Map<ServiceId, number>();
  readonly #largePlans = new Limiter(LARGE_PLANS_AT_ONCE);
  readonly #readySince = new ReadyTimeTracker();

  constructor(options: OrchestratorOptions) {
    this.#options = options;
    const { clock } = options;
    this.queue = new WorkQueue(clock);
    this.#nodes = new NodeReconciler({
      ...options,
      enqueueService: (serviceId) => this.#enqueueService(serviceId),
    });
    this.#canaries = new CanaryJudge(options);
    this.#clockJumps = new ClockJumps(clock, () => {
      for (const { id, schedule } of options.store.committed.services())
        if (schedule !== undefined) this.queue.enqueue(id);
    });
  }

  /** The loops for services, nodes and canaries. Run all three, because the first enqueues the keys of the others. */
  get loops(): readonly KeyedLoop[] {
    return [this, this.#nodes, this.#canaries];
  }

  get traffic(): TrafficTable {
    return this.#canaries.traffic;
  }

  /** Timers of this term, which the store does not hold. */
  get observations(): LeaderObservations {
    return {
      timersOf: (serviceId) => this.#timers.get(serviceId) ?? NO_TIMERS,
      readyTimesAt: (nowMs) => this.#readySince.at(nowMs),
      downForMs: (nodeId) => this.#nodes.downForMs(nodeId),
      trafficOf: (serviceId) => this.traffic.of(serviceId),
    };
  }

  start(): void {
    const view = this.#options.store.committed;
    for (const node of view.nodes()) this.#trackReadiness(undefined, node);
    const { nodes, services } = allObjects(view);
    for (const serviceId of services) this.queue.enqueue(serviceId);
    for (const nodeId of nodes) this.#nodes.enqueueUnchanged(nodeId);
  }

  observe(events: readonly StoreEvent[]): void {
    const { store } = this.#options;
    for (const event of events) {
      if (event.type === "node") this.#trackReadiness(event.before, event.after);
      if (event.type === "service") this.#canaries.serviceChanged(event.before, event.after);
      this.#enqueue(affectedBy(event, store.committed, (id) => this.#followsReadiness(id)));
    }
  }

  async pass(serviceId: ServiceId, signal: AbortSignal): Promise<void> {
    const { store, random } = this.#options;
    const { deferred, basis } = await store.update((tx) => ({
      basis: tx.view.service(serviceId)?.version,
      deferred: this.reconcileWithin(tx, serviceId),
    }));
    const write = (tx: Transaction, action: Action): void => {
      // The service changed since the plan was made: the rest of the plan is obsolete.
      if (tx.view.service(serviceId)?.version !== basis) return;
      executeAction(tx, { serviceId, action }, random);
    };
    if (deferred.length === 0) return;
    await this.#largePlans.run(() => updateInBatches(store, deferred, write, { signal }), signal);
  }

  stop(): void {
    this.#clockJumps.stop();
  }

  /** @returns the actions, none of them executed, if they are too many for one command */
  reconcileWithin(tx: Transaction, serviceId: ServiceId): readonly Action[] {
    const actions = this.#plan(tx, serviceId);
    if (actions.length > ACTIONS_PER_COMMAND) {
      if (minAvailable(tx.view.service(serviceId)?.frame ?? {}) === 0) return actions;
      // A stop is admitted for the present state only, so the rest is planned again.
      this.#enqueueService(serviceId);
    }
    for (const action of actions.slice(0, ACTIONS_PER_COMMAND))
      executeAction(tx, { serviceId, action }, this.#options.random);
    return [];
  }

  #enqueue({ services, nodes }: AffectedObjects): void {
    for (const serviceId of services) this.#enqueueService(serviceId);
    for (const nodeId of nodes) this.#nodes.enqueueChanged(nodeId);
  }

  #enqueueService(serviceId: ServiceId): void {
    const cooldownMs = (this.#cooldownUntilMs.get(serviceId) ?? 0) - this.#options.clock.nowMs();
    if (cooldownMs > 0) this.queue.enqueueAfter(serviceId, cooldownMs);
    else this.queue.enqueue(serviceId);
  }

  #followsReadiness(serviceId: ServiceId): boolean {
    const service = this.#options.store.committed.service(serviceId);
    if (service && (minAvailable(service.frame) > 0 || hasMembers(service))) return true;
    return isUpdateInProgress(service?.update) || service?.rebalance?.state === "rebalancing";
  }

  #trackReadiness(before: Node | undefined, after: Node | undefined): void {
    if (after !== undefined) this.#readySince.observe(after, this.#options.clock.nowMs());
    else if (before !== undefined) this.#readySince.forget(before.id);
  }

  #plan(tx: Transaction, serviceId: ServiceId): readonly Action[] {
    const time = { nowMs: this.#options.clock.nowMs(), atMs: tx.atMs };
    const before = this.#timers.get(serviceId) ?? NO_TIMERS;
    const { actions, dueAtMs, timers, wakeInMs } = reconcileService(
      tx.view,
      serviceId,
      this.#options.features,
      time,
      before,
      this.#readySince.at(time.nowMs),
    );
    if (tx.view.service(serviceId) === undefined) this.#timers.delete(serviceId);
    else this.#timers.set(serviceId, timers);
    this.#startCooldown(serviceId, this.#options.clock.nowMs() - time.nowMs);
    if (wakeInMs !== undefined) this.queue.enqueueAfter(serviceId, wakeInMs);
    if (dueAtMs !== undefined) {
      this.queue.enqueueAfter(serviceId, Math.min(dueAtMs - tx.atMs, WAIT_MAX_MS));
      this.#clockJumps.watch();
    }
    return actions;
  }

  #startCooldown(serviceId: ServiceId, planMs: number): void {
    if (planMs < FAST_PLAN_MS) this.#cooldownUntilMs.delete(serviceId);
    else
      this.#cooldownUntilMs.set(serviceId, this.#options.clock.nowMs() + planMs * COOLDOWN_FACTOR);
  }
}
