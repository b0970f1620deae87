/**
 * Reconciles one service: compares its spec with its tasks and returns the actions that remove the
 * difference. Level-triggered: computed from the current store view alone, and empty once the
 * service has converged.
 */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { SeenRenewal } from "../../../../shared/model/lease.js";
import { predecessorOf } from "../../../../shared/model/successor.js";
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { planAbsences } from "./absent-tasks.js";
import type { Action } from "./action.js";
import { admitStops } from "./admit-stops.js";
import { planCanarySlots } from "./canary-slots.js";
import { planGlobalSlots } from "./global.js";
import { planGlobalJobSlots, planReplicatedJobSlots } from "./job.js";
import type { FeaturePlan, OrchestrationFeature } from "./orchestration-feature.js";
import { historyLimit, reapSlot } from "./reap.js";
import { planRebalance } from "./rebalancer/plan-rebalance.js";
import { NO_READY_TIMES, type ReadyTimes } from "./rebalancer/ready-times.js";
import { fillSlots, NO_REPAIR, repairSlot } from "./repair-slot.js";
import { planReplicatedSlots } from "./replicated.js";
import { planJobWithRuns } from "./runs/plan-runs.js";
import { planRunsOnce } from "./runs-once.js";
import { type PlanTime, ServiceContext } from "./service-context.js";
import { groupBySlot, type Slot } from "./slot.js";
import { removeSlot, type SlotGroup, type SlotPlan } from "./slot-plan.js";
import { NO_SETTLED_TIMES, planUpdate, type SettledTimes } from "./updater/plan-update.js";
import { isNeededByUpdate } from "./updater/slot-progress.js";
import type { Succession } from "./updater/successor-room.js";

/** Times that the leader remembers per service between plans. A new leader starts with none. */
export interface ServiceTimers {
  /** When a task was first seen waiting with desired state `ready`. */
  readonly readySince: ReadonlyMap<TaskId, number>;
  readonly settledTimes: SettledTimes;
  /** Only the service of a one-off task has a lease. */
  readonly lease?: SeenRenewal | undefined;
}

export const NO_TIMERS: ServiceTimers = { readySince: new Map(), settledTimes: NO_SETTLED_TIMES };

export interface ServicePlan {
  readonly actions: readonly Action[];
  /** The actions that wait for the minimum of ready tasks. */
  readonly held?: readonly Action[];
  /**
   * Set if these actions fail the update because this successor gets no node, or cannot get its
   * volumes.
   */
  readonly blocked?: Succession;
  /** Reconcile again after this time (ms). */
  readonly wakeInMs?: number;
  /** Reconcile again at this time of the wall clock, for a run. */
  readonly dueAtMs?: number;
  readonly timers: ServiceTimers;
}

export function reconcileService(
  view: StoreView,
  serviceId: ServiceId,
  features: readonly OrchestrationFeature[],
  time: PlanTime,
  timers: ServiceTimers,
  readyTimes: ReadyTimes = NO_READY_TIMES,
): ServicePlan {
  const service = view.service(serviceId);
  const tasks = view.tasksOfService(serviceId);
  const slots = groupBySlot(tasks);
  const limit = historyLimit(view);
  const absences = planAbsences(view, serviceId, time.atMs);
  const once = planRunsOnce(view, serviceId, slots, time.atMs);
  if (service === undefined)
    return findRecord(view, "one-off", serviceId)
      ? { actions: [{ kind: "remove-one-off" }], timers }
      : removeService(slots, limit, [...absences.actions, ...once.actions]);
  const readySince = trackReady(view, tasks, timers, time);
  const context = new ServiceContext(view, service, time, readySince);
  const special = planByFeature(features, context, timers) ?? planJobWithRuns(context);
  if (special !== undefined) {
    const { lease, ...plan } = special;
    return { ...plan, timers: { ...NO_TIMERS, readySince, lease } };
  }
  const deleted = slots.flatMap((slot) =>
    reapSlot(slot, limit, (task) => isNeededByUpdate(task, service)),
  );
  const { stable, canaries } = planGroups(slots, context);
  const groups = canaries === undefined ? [stable] : [stable, canaries];
  const { updatable } = (canaries ?? stable).plan;
  const update = planUpdate(context.withoutAbsent(updatable), context, timers.settledTimes);
  const rebalance = planRebalance(stable.plan.kept, stable.context, readyTimes);
  const repairs = groups.flatMap((group) =>
    group.plan.kept
      .filter(({ key }) => !update.affectedSlots.has(key) && !rebalance.affectedSlots.has(key))
      .map((slot) => repairSlot(slot, group.context))
      .filter((repair) => repair !== NO_REPAIR),
  );
  const wakes = [absences, once, update, rebalance, ...repairs]
    .map(({ wakeInMs }) => wakeInMs)
    .filter((ms) => ms !== undefined);
  const planned = [
    ...absences.actions,
    ...once.actions,
    ...groups.flatMap(({ plan }) => plan.actions),
    ...update.actions,
    ...rebalance.actions,
    ...repairs.flatMap(({ actions }) => actions),
    ...groups.flatMap(fillSlots),
    ...deleted,
  ];
  const { actions, held } = admitStops(planned, context);
  return {
    actions,
    ...(update.blocked && { blocked: update.blocked }),
    held: [...held, ...(update.held ?? [])],
    ...(wakes.length === 0 ? {} : { wakeInMs: wakes.reduce((a, b) => Math.min(a, b)) }),
    timers: { readySince, settledTimes: update.settledTimes },
  };
}

function planByFeature(
  features: readonly OrchestrationFeature[],
  context: ServiceContext,
  { lease }: ServiceTimers,
): FeaturePlan | undefined {
  for (const { planService } of features) {
    const plan = planService?.(context, lease);
    if (plan !== undefined) return plan;
  }
  return undefined;
}

function planGroups(
  slots: readonly Slot[],
  context: ServiceContext,
): { readonly stable: SlotGroup; readonly canaries?: SlotGroup } {
  const stable = context.stable();
  if (stable !== undefined) return planCanarySlots(slots, context, stable);
  return { stable: { plan: planSlots(context.view, slots, context), context } };
}

function planSlots(view: StoreView, slots: readonly Slot[], context: ServiceContext): SlotPlan {
  const { Global: global, GlobalJob: globalJob, ...counted } = context.service.frame.Mode ?? {};
  if (global !== undefined) return planGlobalSlots(view.nodes(), slots, context);
  if (globalJob !== undefined) return planGlobalJobSlots(view.nodes(), slots, context);
  const { Replicated: replicated, ReplicatedJob: job } = counted;
  if (job !== undefined) return planReplicatedJobSlots(job, slots, context);
  return planReplicatedSlots(replicated?.Replicas ?? 1, slots, context);
}

/** The service was removed: its tasks are stopped, then deleted. */
function removeService(
  slots: readonly Slot[],
  limit: number,
  first: readonly Action[],
): ServicePlan {
  const deleted = slots.flatMap((slot) => reapSlot(slot, limit, () => false));
  return { actions: [...first, ...slots.flatMap(removeSlot), ...deleted], timers: NO_TIMERS };
}

/** The time for which a successor waits for a stop begins when that stop is ordered. */
function trackReady(
  view: StoreView,
  tasks: readonly Task[],
  timers: ServiceTimers,
  { nowMs }: PlanTime,
): ReadonlyMap<TaskId, number> {
  const waiting = tasks.filter(
    (task) => task.desired === "ready" && predecessorOf(view, task) === undefined,
  );
  return new Map(waiting.map((task) => [task.id, timers.readySince.get(task.id) ?? nowMs]));
}
