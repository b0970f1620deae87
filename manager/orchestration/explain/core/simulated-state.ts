/**
 * A copy of the cluster state for dry runs. The real orchestrator, allocator and scheduler decide on
 * it, changes are applied to the copy alone, and its clock advances only on request.
 */
import { runAtOnce } from "../../../../shared/core/steps.js";
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { decideAllocation } from "../../../allocation/core/allocate.js";
import { PendingAllocations } from "../../../allocation/core/pending-allocations.js";
import { ClusterState, type PlacementFacts } from "../../../scheduling/core/cluster-state.js";
import { isWaiting } from "../../../scheduling/core/event-effects.js";
import { observeAll, observeCommand, observeInSteps } from "../../../scheduling/core/observe.js";
import { assignmentOf } from "../../../scheduling/core/place-tasks.js";
import { applyChange } from "../../../store/core/apply/change.js";
import type { Change } from "../../../store/core/change.js";
import { Draft } from "../../../store/core/draft.js";
import type { State } from "../../../store/core/state.js";
import type { StoreView } from "../../../store/core/view.js";
import type { OrchestrationFeature } from "../../orchestrator/core/orchestration-feature.js";
import type { ReadyTimes } from "../../orchestrator/core/rebalancer/ready-times.js";
import {
  NO_TIMERS,
  reconcileService,
  type ServicePlan,
} from "../../orchestrator/core/reconcile-service.js";
import type { PlanTime } from "../../orchestrator/core/service-context.js";

/** No batch limits: a dry run has no other requests to let through. */
const NO_LIMIT = Number.MAX_SAFE_INTEGER;

export interface SimulatedTransaction {
  readonly view: StoreView;
  /** @throws ClusterError the change does not fit. */
  readonly apply: (change: Change) => void;
}

export class SimulatedState {
  readonly #state: State;
  readonly #features: readonly OrchestrationFeature[];
  #scheduler: ClusterState | undefined;
  #pending: PendingAllocations | undefined;
  #time: PlanTime;
  #waitedMs = 0;
  #sequence: number;
  #tasksCreated = 0;

  /** @param state a private copy: it is modified */
  constructor(state: State, time: PlanTime, features: readonly OrchestrationFeature[]) {
    this.#state = state;
    this.#features = features;
    this.#time = time;
    this.#sequence = state.sequence;
  }

  get view(): StoreView {
    return this.#state;
  }

  get time(): PlanTime {
    return this.#time;
  }

  /** Simulated time since the start. */
  get elapsedMs(): number {
    return this.#waitedMs;
  }

  /**
   * Rounds up to whole milliseconds, as timers do: a fraction lost to rounding would never elapse.
   */
  advance(ms: number): void {
    const { nowMs, atMs } = this.#time;
    const wholeMs = Math.max(1, Math.ceil(ms));
    this.#waitedMs += wholeMs;
    this.#time = { nowMs: nowMs + wholeMs, atMs: atMs + wholeMs };
    this.#pending?.retryBlocked();
    this.#scheduler?.retryBlocked();
  }

  /** The ids of simulated tasks sort in the order of their creation, and differ from random ids. */
  newTaskId(): TaskId {
    this.#tasksCreated += 1;
    return String(this.#tasksCreated).padStart(ID_LENGTH, "0") as TaskId;
  }

  /**
   * @returns whether anything has changed
   * @throws ClusterError a change does not fit.
   */
  update(write: (command: SimulatedTransaction) => void): boolean {
    this.#sequence += 1;
    const draft = new Draft(this.#state, { atMs: this.#time.atMs, sequence: this.#sequence });
    write({
      view: this.#state,
      apply: (change) => {
        applyChange(draft, change);
      },
    });
    const events = draft.events();
    if (this.#scheduler !== undefined) observeCommand(this.#scheduler, events);
    this.#pending?.observe(events, this.#time.nowMs);
    return events.length > 0;
  }

  /** The orchestrator's plan for the service, which is not executed yet. */
  plan(serviceId: ServiceId, timers = NO_TIMERS, readyTimes?: ReadyTimes): ServicePlan {
    return reconcileService(this.#state, serviceId, this.#features, this.#time, timers, readyTimes);
  }

  /** One allocator pass; a task that gets no addresses gets the reason. */
  allocate(): boolean {
    if (this.#pending === undefined) {
      // Most services need no addresses, and building the list of allocations reads every task.
      if (this.#state.tasksInState("new").length === 0) return false;
      this.#pending = runAtOnce(PendingAllocations.load(this.#state, this.#time.nowMs));
    }
    const pending = this.#pending;
    const keys = pending.take(NO_LIMIT);
    return this.update(({ view, apply }) => {
      const allocation = { view, resources: pending.resources, ...this.#time };
      for (const key of keys) {
        const { change, outcome } = decideAllocation(allocation, key);
        if (change !== undefined) apply(change);
        if (outcome === "blocked") pending.markBlocked(key);
      }
    });
  }

  /** One scheduler pass; a task that fits on no node gets the reason. */
  schedule(): boolean {
    // Building the node loads reads every task: skipped while no task is pending.
    if (this.#scheduler === undefined && !this.#state.tasksInState("pending").some(isWaiting)) {
      return false;
    }
    const scheduler = this.#schedulerState();
    if (!scheduler.hasWork) return false;
    const { placements, refusals } = scheduler.decide(NO_LIMIT, this.#time.atMs);
    return this.update(({ view, apply }) => {
      placements.map(assignmentOf).forEach(apply);
      for (const { taskIds, reason } of refusals) {
        for (const taskId of taskIds) {
          const task = view.task(taskId);
          if (task === undefined) continue;
          const status = { ...task.status, atMs: this.#time.atMs, error: reason };
          apply({ kind: "observe-task", taskId, status });
        }
      }
    });
  }

  /** Requirements of the revision's tasks, and the current node loads. */
  placementFacts(serviceId: ServiceId, revision: number): PlacementFacts | undefined {
    return this.#schedulerState().placementFacts(serviceId, revision, this.#time.atMs);
  }

  /** Builds the node loads in steps; otherwise the first pass of the scheduler does so at once. */
  *loadScheduler(): Generator<undefined, void> {
    const scheduler = new ClusterState(this.#state, () => this.#state);
    yield* observeInSteps(scheduler, this.#state);
    this.#scheduler = scheduler;
  }

  #schedulerState(): ClusterState {
    if (this.#scheduler === undefined) {
      this.#scheduler = new ClusterState(this.#state, () => this.#state);
      observeAll(this.#scheduler, this.#state);
    }
    return this.#scheduler;
  }
}

/** The ids of simulated tasks are as long as real ids. */
const ID_LENGTH = 25;
