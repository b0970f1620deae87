/**
 * Progress of a rolling update in one slot, read from the store. The update's own tasks are those
 * of the current revision that are not restarts: every update and rollback has its own revision,
 * and these tasks are kept until the update has ended.
 */
import { repairTimeMs } from "../../../../../shared/model/readiness.js";
import type { Service } from "../../../../../shared/model/service.js";
import { isHostFailure, isReady, type Task } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import { hasRunOnce } from "../runs-once.js";
import type { PlanTime, ServiceContext } from "../service-context.js";
import { latestTask, type Slot } from "../slot.js";
import { isUpdateInProgress, type UpdateSettings } from "./update-settings.js";

export type SlotProgress =
  /** Still to be replaced. */
  | { readonly kind: "outdated" }
  /** Already ran the new template before the update. */
  | { readonly kind: "untouched" }
  /** The new task is not ready, and has not ended. */
  | { readonly kind: "starting"; readonly overdue?: Task; readonly dueInMs?: number }
  | {
      /** The new task is ready or has ended. */
      readonly kind: "settled";
      readonly task: Task;
      readonly agoMs: number;
      readonly failed: boolean;
    };

const OUTDATED: SlotProgress = { kind: "outdated" };
const UNTOUCHED: SlotProgress = { kind: "untouched" };
const STARTING: SlotProgress = { kind: "starting" };

/** @param settledMs when this leader first saw the task running or ended (monotonic clock) */
export function slotProgress(
  slot: Slot,
  context: ServiceContext,
  { settledMs, rules }: { settledMs: (task: Task) => number; rules: UpdateSettings },
): SlotProgress {
  if (isOutdated(slot, context)) return OUTDATED;
  const task = taskOfUpdate(slot, context.service);
  if (task === undefined) return isStarting(slot) ? starting(slot, context) : UNTOUCHED;
  if (!isSettledTask(task) || awaitsSecondTry(task, context)) return starting(slot, context);
  const agoMs = context.time.nowMs - settledMs(task);
  const failed = hasFailed(task, context.service, rules) && !isMeantToEnd(task, slot, context);
  return { kind: "settled", task, agoMs, failed };
}

export function isOutdated(slot: Slot, context: ServiceContext): boolean {
  const latest = latestTask(slot);
  return latest !== undefined && !context.isCurrent(latest);
}

function starting({ active }: Slot, { service, time, view }: ServiceContext): SlotProgress {
  const task = active.at(-1);
  if (task?.status.notReady?.isOverdue !== true) return STARTING;
  const { template } = view.revision(service.id, task.revision) ?? {};
  const dueInMs =
    service.updatedAtMs + repairTimeMs(template, task.status.notReady.reason) - time.atMs;
  const mayBeRepaired = task.version <= service.version && dueInMs > 0;
  return mayBeRepaired ? { kind: "starting", dueInMs } : { kind: "starting", overdue: task };
}

function isSettledTask(task: Task): boolean {
  return isReady(task) || isTerminal(task.status.state);
}

/**
 * The task by which the update judges the slot. It is the newest task that the update has made, so
 * the replacement of a drained node's task counts instead of that task.
 */
function taskOfUpdate(slot: Slot, service: Service): Task | undefined {
  const made = (task: Task): boolean => isMadeByUpdate(task, service);
  const task = slot.active.findLast(made) ?? slot.past.findLast(made);
  return task && isHostFailure(task.status) ? (secondTryOf(task, slot) ?? task) : task;
}

/**
 * A reboot of the host, a restart of its engine or its full disk says nothing about the revision, so
 * the update judges the task's restart instead.
 */
function secondTryOf(task: Task, { active, past }: Slot): Task | undefined {
  const restarts = [...past, ...active].filter(
    ({ revision, version }) => revision === task.revision && version >= task.version,
  );
  const ended = restarts.find(
    (restart) => hasEndedByItself(restart) && !isHostFailure(restart.status),
  );
  return ended ?? restarts.at(-1);
}

function awaitsSecondTry(task: Task, context: ServiceContext): boolean {
  if (!isHostFailure(task.status) || !shouldRun(task.desired)) return false;
  return context.decideRestart(task, context.time.atMs).kind !== "finish";
}

/** The task was created by a previous update to the same template and is not running yet. */
function isStarting(slot: Slot): boolean {
  const latest = slot.active.at(-1);
  if (latest === undefined || latest.restartsAtMs !== undefined) return false;
  // A running task does not count as starting, even if it is not ready. It may be waiting for just
  // the repair that this update brings to the other tasks.
  return latest.status.state !== "running" && !isTerminal(latest.status.state);
}

function isMadeByUpdate(task: Task, service: Service): boolean {
  return task.revision === service.revision && task.restartsAtMs === undefined;
}

/** Whether the update still needs the task's result: it is kept regardless of the history limit. */
export function isNeededByUpdate(task: Task, service: Service): boolean {
  return isUpdateInProgress(service.update) && isMadeByUpdate(task, service);
}

/**
 * The task ended by itself before it had run for the monitor period. Failures before the user's
 * last change of the service do not count against a resumed update.
 */
function hasFailed(task: Task, service: Service, { monitorMs }: UpdateSettings): boolean {
  if (!hasEndedByItself(task)) return false;
  if (!shouldRun(task.desired) && task.version <= service.version) return false;
  // Both timestamps are from the task's host.
  return task.ranAtMs === undefined || task.status.atMs - task.ranAtMs <= monitorMs;
}

function hasEndedByItself({ status: { state } }: Task): boolean {
  return state === "failed" || state === "rejected" || state === "complete";
}

/**
 * The task has completed, and is meant to: it is not restarted, and its predecessor has ended by
 * itself too. A server that exits with 0 at its start replaces a task that was stopped, or still
 * runs.
 */
function isMeantToEnd(task: Task, slot: Slot, context: ServiceContext): boolean {
  if (hasRunOnce(context.view, task)) return true;
  if (task.status.state !== "complete" || (context.policyOf(task).Condition ?? "any") === "any")
    return false;
  const former = [...slot.past, ...slot.active].findLast(
    ({ ranAtMs, revision, status }) =>
      revision !== task.revision && (status.state !== "shutdown" || ranAtMs !== undefined),
  );
  return former !== undefined && hasEndedByItself(former);
}

/**
 * The time at which the task counts as running or ended, for this leader (monotonic clock). After a
 * change of leader the elapsed time is taken from the store, by the wall clock.
 */
export function firstSeenMs(task: Task, { nowMs, atMs }: PlanTime): number {
  return nowMs - Math.max(0, atMs - task.updatedAtMs);
}
