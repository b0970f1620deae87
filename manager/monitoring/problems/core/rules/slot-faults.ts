/** Finds the slots of a service whose tasks do not work, and says in which way. */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import type { Service } from "../../../../../shared/model/service.js";
import { isHeldBack, isReady, type Task, waitsForHold } from "../../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../../shared/model/task-state.js";
import { hasFailed } from "../../../../orchestration/explain/core/last-failure.js";
import {
  decideRestart,
  restartDelayMs,
} from "../../../../orchestration/orchestrator/core/restart.js";
import { isPresumedServer } from "../../../../orchestration/orchestrator/core/runs-once.js";
import {
  isRefused,
  latestTask,
  type Slot,
  slotKey,
  slotOf,
  tasksOfSlot,
} from "../../../../orchestration/orchestrator/core/slot.js";
import { stopReason } from "../../../../scheduling/volumes/core/volume-stops.js";
import { isOnDownNode } from "../../../../store/core/task-counts.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { RuleInput } from "../finding.js";

/** This number of restarts of one slot within the window is a crash loop. */
const LOOP_RESTARTS = 3;
const LOOP_WINDOW_MS = 15 * MINUTE_MS;
/**
 * A task that has been ready for so long counts as working, even if it will probably crash again.
 */
const WORKING_MS = MINUTE_MS;
/**
 * Only this many tasks of each group are examined: a problem names one slot as its example, and a
 * service may have 100,000.
 */
const EXAMINED_MAX = 100;

/** The kinds of faults, the most urgent first. */
const FAULT_KINDS = [
  "crashing",
  "not-restarted",
  "not-ready",
  "on-down-node",
  "not-placed",
  "starting",
  "stopped-for-volume",
] as const;

export interface SlotFault {
  readonly kind: (typeof FAULT_KINDS)[number];
  /** The task that shows the fault. In a crash loop, it is the last task that ended. */
  readonly task: Task;
  /** The newest task of a crash loop is ready at this moment, but cannot be counted on. */
  readonly isBetweenCrashes?: boolean;
}

/** The most urgent fault comes first. */
export function slotFaults(input: RuleInput, service: Service): SlotFault[] {
  const { view } = input;
  const keys = new Set(suspectTasks(input, service).map(slotKey));
  return [...keys]
    .map((key) => judgeSlot(input, service, slotOf(key, tasksOfSlot(view, service.id, key))))
    .filter((fault) => fault !== undefined)
    .sort(
      (a, b) =>
        FAULT_KINDS.indexOf(a.kind) - FAULT_KINDS.indexOf(b.kind) || a.task.slot - b.task.slot,
    );
}

function suspectTasks({ nowMs, view }: RuleInput, service: Service): Task[] {
  const { all, running } = view.countTasksOfService(service.id);
  if (running === all && running >= (service.frame.Mode?.Replicated?.Replicas ?? 0)) return [];
  const windowMs = isPresumedServer(view, service.id) ? Infinity : LOOP_WINDOW_MS;
  const failing: Task[] = [];
  const waiting: Task[] = [];
  const ended: Task[] = [];
  view.visitTasksOfService(service.id, (task) => {
    if (!shouldRun(task.desired)) {
      if (hasFailed(task)) ended.push(task);
    } else if (task.status.error !== undefined || keepsRestarting(task, nowMs, windowMs))
      failing.push(task);
    else if (!isReady(task) || isOnDownNode(view, task)) waiting.push(task);
  });
  return [failing, waiting, ended].flatMap((tasks) => tasks.slice(0, EXAMINED_MAX));
}

function judgeSlot(
  { nowMs, view }: RuleInput,
  service: Service,
  slot: Slot,
): SlotFault | undefined {
  const task = latestTask(slot);
  if (task === undefined || task.status.state === "complete") return undefined;
  const policy = view.revision(service.id, task.revision)?.template.RestartPolicy ?? {};
  const hasReadyTask = slot.active.some((active) => isReady(active) && !isOnDownNode(view, active));
  if (slot.active.length === 0) {
    const isFinal =
      hasFailed(task) && decideRestart(task, policy, task.updatedAtMs).kind === "finish";
    return isFinal ? { kind: "not-restarted", task } : undefined;
  }

  const ended = isTerminal(task.status.state) ? task : slot.past.at(-1);
  const hasCompleted = ended?.status.state === "complete";
  // A long restart delay is the usual way to run a command periodically in Docker Swarm.
  if (hasCompleted && task.desired === "ready" && restartDelayMs(policy) > restartDelayMs({}))
    return undefined;
  const kind = waitingKind(view, service, task);
  // A missing predecessor counts as a crash, because a cluster may be set to keep no ended tasks.
  // An exit with 0 counts only while no task is ready: a queue worker may exit after each batch,
  // but then it runs most of the time.
  // Compose would not have restarted a service without `restart`, so each exit of it counts, however slow it is.
  const isRepeated = hasCompleted && isPresumedServer(view, service.id);
  const hasCrashed =
    ended === undefined || hasFailed(ended) || isRepeated || (hasCompleted && !hasReadyTask);
  const isLoop = keepsRestarting(task, nowMs, isRepeated ? Infinity : LOOP_WINDOW_MS);
  const endedWithHost = ended?.status.endedUnobserved === true;
  if (hasCrashed && !endedWithHost && kind === "starting" && isLoop)
    return {
      kind: "crashing",
      task: ended ?? task,
      isBetweenCrashes: isReady(task) && nowMs - task.updatedAtMs < WORKING_MS,
    };
  return hasReadyTask ? undefined : { kind, task };
}

function waitingKind(view: StoreView, service: Service, task: Task): SlotFault["kind"] {
  if (isOnDownNode(view, task)) return "on-down-node";
  if (waitsForHold(task) || stopReason(view, service, slotKey(task), task.revision) !== undefined)
    return "stopped-for-volume";
  if (isRefused(task) || isHeldBack(task)) return "not-placed";
  const { notReady, state } = task.status;
  return notReady !== undefined && (state === "running" || notReady.isOverdue)
    ? "not-ready"
    : "starting";
}

/** The loop is over once a ready task has lasted twice as long as the task before it. */
function keepsRestarting(task: Task, nowMs: number, windowMs: number): boolean {
  const { restartsAtMs } = task;
  if (restartsAtMs === undefined || restartsAtMs.length < LOOP_RESTARTS) return false;
  const [firstMs = 0, previousMs = 0, lastMs = 0] = restartsAtMs.slice(-LOOP_RESTARTS);
  // A task that has moved to another host inherits the restarts of its slot.
  if (lastMs !== task.createdAtMs || lastMs - firstMs > windowMs) return false;
  return !isReady(task) || nowMs - lastMs < 2 * (lastMs - previousMs);
}
