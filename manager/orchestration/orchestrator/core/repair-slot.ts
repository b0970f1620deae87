/**
 * Keeps one slot running: restarts a task that ended according to its policy, replaces a task whose
 * node is lost or no longer eligible, starts a prepared task when its delay is over, and finishes
 * replacements whose old task still runs.
 */
import { hasDefaultOrder } from "../../../../shared/model/default-order.js";
import { readinessCheck } from "../../../../shared/model/readiness.js";
import { isRouter } from "../../../../shared/model/router.js";
import { isUpdatePaused } from "../../../../shared/model/service.js";
import { predecessorOf } from "../../../../shared/model/successor.js";
import { isHeldBack, isPlaced, isReady, type Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import {
  leavesDataBehind,
  passVolumesOn,
} from "../../../scheduling/volumes/core/inherited-volumes.js";
import {
  staysOnNode,
  usesWrongCopy,
  type VolumePlace,
} from "../../../scheduling/volumes/core/volume-node.js";
import { type Action, type NewTask, NO_RESTART_HISTORY, type RestartHistory } from "./action.js";
import { admitStops } from "./admit-stops.js";
import { isHeldByDeployment } from "./held-starts.js";
import { awaitsDependency } from "./job-dependencies.js";
import { remainingLingerMs } from "./linger.js";
import { tasksBeyondCapacity } from "./node-eligibility.js";
import { stopTimeoutMs } from "./orchestration-settings.js";
import { placeOfTask } from "./place-of-task.js";
import { neverRestarts, restartDelayMs, startDelayMs } from "./restart.js";
import type { ServiceContext } from "./service-context.js";
import { hasStopped, isRefused, type Slot, slotKey } from "./slot.js";
import type { SlotGroup } from "./slot-plan.js";
import { planStop } from "./stop-slot.js";

export interface Repair {
  readonly actions: readonly Action[];
  /** Reconcile again after this time (ms). */
  readonly wakeInMs?: number;
}

/** Nothing to do. */
export const NO_REPAIR: Repair = { actions: [] };

/**
 * A task that waits for the placement of another service's task polls, because it gets no event.
 */
const PEER_WAIT_MS = 100;
/** A job that waits for another service's update polls for the same reason. */
const DEPENDENCY_WAIT_MS = 1_000;
/** A task that its deployment holds polls more often, because its service is down meanwhile. */
const DEPLOYMENT_WAIT_MS = 100;
/** A task on a drained node polls too, because its volumes stay if the other nodes are drained or lost too. */
const SWITCH_WAIT_MS = 1_000;

export function repairSlot(slot: Slot, context: ServiceContext): Repair {
  const newest = slot.active.at(-1);
  if (newest === undefined) return NO_REPAIR;
  const stopping = planStop(slot, context);
  if (stopping !== undefined) return stopping.length === 0 ? NO_REPAIR : { actions: stopping };
  if (slot.active.length === 1) return repairTask(newest, slot, context);
  const predecessor = predecessorOf(context.view, newest);
  if (predecessor !== undefined) return stopWhenPrepared(predecessor, newest, slot, context);
  return finishReplacement(newest, slot.active.slice(0, -1), slot, context);
}

/** Creates the tasks of vacant slots. */
export function fillSlots({
  plan: { vacant, slots },
  context,
}: SlotGroup): Extract<Action, { readonly kind: "create-task" }>[] {
  if (vacant.length === 0) return [];
  const slotsByKey = new Map(slots.map((slot) => [slot.key, slot]));
  const { revision } = context.service;
  return vacant.map((key) => {
    const slot = slotsByKey.get(key);
    const desired = slot !== undefined && isOccupied(slot, context) ? "ready" : context.goal;
    return {
      kind: "create-task",
      task: { slot: key, revision, desired, restarts: NO_RESTART_HISTORY },
    };
  });
}

/**
 * Stop-first: the old task serves until its successor's container exists. A successor that is
 * withdrawn leaves the slot as it was, and the updater decides on it again.
 */
function stopWhenPrepared(old: Task, next: Task, slot: Slot, context: ServiceContext): Repair {
  const withdrawal = { actions: [stop(next)] };
  if (!isStillWanted(old, next, context)) return withdrawal;
  const canServe = !isTerminal(old.status.state) && context.eligibilityOf(old) === "eligible";
  if (canServe) {
    if (isTerminal(next.status.state)) return restartOrFinish(next, slot, context);
    if (placeIfWaiting(next, context)?.wait?.for === "peer")
      return { actions: [], wakeInMs: PEER_WAIT_MS };
    if (!isPrepared(next, context)) return NO_REPAIR;
    const delayMs = remainingDelayMs(next, context);
    if (delayMs > 0) return { actions: [], wakeInMs: delayMs };
  }
  // If the minimum forbids the stop, the successor is withdrawn. A slot that kept waiting would
  // count against the parallelism, and hold up the repair of the member that has failed since.
  const { actions } = admitStops([stop(old)], context);
  return actions.length > 0 ? { actions } : withdrawal;
}

function isStillWanted(old: Task, next: Task, context: ServiceContext): boolean {
  const { revision, update } = context.service;
  if (isUpdatePaused(update)) return false;
  if (next.revision !== revision || context.isCurrent(old)) return false;
  if (isTerminal(next.status.state)) return true;
  const place = placeIfWaiting(next, context);
  if (place !== undefined && isBoundWrongly(next, place)) return false;
  return context.eligibilityOf(next) === "eligible";
}

/** The task's container exists, on a node that can be ordered to start it. */
function isPrepared({ nodeId, status }: Task, { view }: ServiceContext): boolean {
  const node = nodeId && view.node(nodeId);
  return status.state === "ready" && node?.status.state === "ready";
}

/** Start-first: the older tasks stop once the newest is ready. */
function finishReplacement(
  newest: Task,
  older: readonly Task[],
  slot: Slot,
  context: ServiceContext,
): Repair {
  const lingerMs = remainingLingerMs(newest, older, context);
  const isUp = (isReady(newest) && lingerMs === 0) || hasCompletedUnchecked(newest, context);
  const obsolete = older.filter(
    (old) =>
      isUp ||
      isTerminal(old.status.state) ||
      context.eligibilityOf(old) === "lost" ||
      isOverdue(old, context),
  );
  if (obsolete.length > 0) return { actions: obsolete.map(stop) };
  const stillNeeded = context.isCurrent(newest) || older.some((old) => mustMove(old, context));
  // The service changed again before the newer task ran: the running task stays and is replaced
  // again later.
  if (!stillNeeded) return { actions: [stop(newest)] };
  if (older.some((old) => holdsUpDrain(old, newest, context))) return { actions: older.map(stop) };
  const deadlinesMs = older.map((old) => context.drainDeadlineInMs(old) ?? 0);
  const waitsMs = [...deadlinesMs, lingerMs].filter((ms) => ms > 0);
  return withWakeUp(waitsMs, repairTask(newest, slot, context));
}

/** Under the default order, a task that must leave its node does not wait for room elsewhere. */
function holdsUpDrain(old: Task, next: Task, context: ServiceContext): boolean {
  if (!isRefused(next) || next.relieves !== undefined) return false;
  return (
    context.eligibilityOf(old) === "leaving" && hasDefaultOrder(context.service.frame, "update")
  );
}

/** Without a readiness check, a short task may end before it is reported as running. */
function hasCompletedUnchecked(task: Task, context: ServiceContext): boolean {
  if (task.status.state !== "complete") return false;
  const { routePorts, template = {} } = context.view.revision(task.serviceId, task.revision) ?? {};
  return context.isCompleted(task) || readinessCheck(template, routePorts) === undefined;
}

/** The drain deadline has passed. It does not apply to a task that its service cannot spare. */
function isOverdue(task: Task, context: ServiceContext): boolean {
  const deadlineInMs = context.drainDeadlineInMs(task);
  if (deadlineInMs === undefined || deadlineInMs > 0) return false;
  return context.availability?.canSpare([task]) !== false;
}

function withWakeUp(deadlinesMs: readonly number[], repair: Repair): Repair {
  if (deadlinesMs.length === 0) return repair;
  const { wakeInMs = Number.MAX_SAFE_INTEGER } = repair;
  return { ...repair, wakeInMs: Math.min(wakeInMs, ...deadlinesMs) };
}

function mustMove(old: Task, context: ServiceContext): boolean {
  return context.eligibilityOf(old) !== "eligible" || exceedsCapacity(old, context);
}

/** The node's capacity shrank, and the task no longer fits. */
function exceedsCapacity(old: Task, { view }: ServiceContext): boolean {
  if (old.nodeId === undefined) return false;
  return tasksBeyondCapacity(view, old.nodeId).some(({ id }) => id === old.id);
}

/** @param task the newest active task of the slot */
function repairTask(task: Task, slot: Slot, context: ServiceContext): Repair {
  if (context.isCompleted(task)) return NO_REPAIR;
  if (isTerminal(task.status.state)) return restartOrFinish(task, slot, context);
  const place = placeIfWaiting(task, context);
  const isMisplaced =
    place === undefined
      ? leavesDataBehind(context.view, context.service, task)
      : isBoundWrongly(task, place);
  if (isMisplaced) {
    const restarts: RestartHistory = { earlierMs: task.restartsAtMs ?? [], counts: "not" };
    const desired = task.desired === "ready" ? "ready" : context.goal;
    return replace(task, "stop-first", successor(task, desired, restarts, context));
  }
  if (place?.wait?.for === "peer" && isHeldBack(task))
    return { actions: [], wakeInMs: PEER_WAIT_MS };
  switch (context.eligibilityOf(task)) {
    case "lost":
    case "leaving":
      return moveAway(task, slot, context);
    case "eligible":
      if (task.desired === "ready") return startOrWait(task, slot, context);
      return context.awaitsSwitch(task) ? { actions: [], wakeInMs: SWITCH_WAIT_MS } : NO_REPAIR;
  }
}

function placeIfWaiting(task: Task, context: ServiceContext): VolumePlace | undefined {
  if (isPlaced(task) || task.relieves !== undefined) return undefined;
  return placeOfTask(context.view, context.service, {
    slot: slotKey(task),
    revision: context.revisionAfter(task),
    inheritedVolumes: task.inheritedVolumes,
  });
}

/**
 * Whether a waiting task no longer matches the place of its volumes, because they were created,
 * moved or removed, or the service's label has changed. If two services share a volume, the task
 * that is already on its way does not begin to wait for the other.
 */
function isBoundWrongly(task: Task, { nodeId, wait }: VolumePlace): boolean {
  if (isHeldBack(task)) return wait?.reason !== task.status.error;
  if (wait !== undefined && wait.for !== "peer") return true;
  return typeof slotKey(task) === "number" && task.nodeId !== nodeId;
}

/** The task ended by itself. */
function restartOrFinish(task: Task, slot: Slot, context: ServiceContext): Repair {
  // It failed while it was being prepared (for example: image not found): the restart delay still
  // applies.
  const remainingMs = task.desired === "ready" ? remainingDelayMs(task, context) : 0;
  const eligible = context.eligibilityOf(task) === "eligible";
  if (remainingMs > 0 && eligible) return { actions: [], wakeInMs: remainingMs };
  const policy = context.policyOf(task);
  const decision = context.decideRestart(task, context.time.atMs);
  if (decision.kind === "finish") {
    // A replacement that must not be restarted stays active as a record of the failure,
    // next to the old task.
    return slot.active.length > 1 ? NO_REPAIR : { actions: [stop(task)] };
  }
  // A task that ended on a lost or drained node did not fail: no restart delay.
  const { restarts } = decision;
  const mustWait = eligible && restartDelayMs(policy) > 0;
  const desired = mustWait || isOccupied(slot, context) ? "ready" : context.goal;
  const counts = eligible ? "now" : "not";
  return replace(task, "stop-first", successor(task, desired, { ...restarts, counts }, context));
}

/** The task's node is lost or no longer eligible. */
export function moveAway(task: Task, slot: Slot, context: ServiceContext): Repair {
  if (neverRestarts(context.policyOf(task))) return { actions: [stop(task)] };
  const restarts: RestartHistory = { earlierMs: task.restartsAtMs ?? [], counts: "not" };
  if (context.eligibilityOf(task) === "lost") {
    const desired = isOccupied(slot, context) ? "ready" : context.goal;
    return replace(task, "stop-first", successor(task, desired, restarts, context));
  }
  // A successor that finds no other node returns to this one, and then needs its anonymous volumes.
  const orderGivesWay =
    hasDefaultOrder(context.service.frame, "update") &&
    passVolumesOn(context.view, context.service, [task]);
  // In a global service the node is the slot, and volumes are on one node: there is no other one to
  // start first on.
  const startFirst =
    context.updateConfig().Order === "start-first" &&
    !orderGivesWay &&
    typeof slot.key === "number" &&
    !staysOnNode(context.view, task) &&
    !usesWrongCopy(context.view, task) &&
    task.status.state === "running" &&
    slot.active.length === 1 &&
    !isOverdue(task, context);
  return startFirst
    ? replace(task, "start-first", successor(task, context.goal, restarts, context))
    : replace(task, "stop-first", successor(task, "ready", restarts, context));
}

function startOrWait(task: Task, slot: Slot, context: ServiceContext): Repair {
  const remainingMs = Math.max(
    remainingDelayMs(task, context),
    remainingStopMs(task, slot, context),
  );
  if (remainingMs > 0) return { actions: [], wakeInMs: remainingMs };
  if (isHeldByDeployment(context.view, context.service))
    return { actions: [], wakeInMs: DEPLOYMENT_WAIT_MS };
  if (awaitsDependency(context.view, context.service))
    return { actions: [], wakeInMs: DEPENDENCY_WAIT_MS };
  return { actions: [{ kind: "start-task", taskId: task.id, goal: context.goal }] };
}

function remainingDelayMs(task: Task, context: ServiceContext): number {
  const delayMs = startDelayMs(task, context.policyOf(task), context.backOff);
  return delayMs - context.ageMs(task);
}

/** Remaining time that the task waits for its predecessors to stop (ms). */
function remainingStopMs(task: Task, slot: Slot, context: ServiceContext): number {
  const timeoutMs = stopTimeoutMs(context.view);
  const remaining = stoppingTasks(slot, context).map(
    (old) => context.stopGraceMs(old) + timeoutMs - context.waitedMs(task),
  );
  return Math.max(0, ...remaining);
}

/** Whether a container of an earlier task may still run in this slot, on a reachable node. */
export function isOccupied(slot: Slot, context: ServiceContext): boolean {
  return stoppingTasks(slot, context).length > 0;
}

function stoppingTasks(slot: Slot, context: ServiceContext): readonly Task[] {
  if (slot.past.length === 0 && slot.removing.length === 0) return [];
  // Routers share their ports, and the start of a new one ends the drain delay of the old one.
  if (isRouter(context.service.frame)) return [];
  return [...slot.past, ...slot.removing].filter(
    (task) => !hasStopped(task) && context.eligibilityOf(task) !== "lost",
  );
}

function successor(
  task: Task,
  desired: NewTask["desired"],
  restarts: RestartHistory,
  context: ServiceContext,
): NewTask {
  const next = { slot: slotKey(task), revision: context.revisionAfter(task), desired, restarts };
  const predecessor = predecessorOf(context.view, task);
  return predecessor === undefined ? next : { ...next, desired: "ready", replaces: predecessor.id };
}

function replace(task: Task, order: "stop-first" | "start-first", next: NewTask): Repair {
  return { actions: [{ kind: "replace-task", taskId: task.id, order, successor: next }] };
}

function stop(task: Task): Action {
  return { kind: "stop-task", taskId: task.id };
}
