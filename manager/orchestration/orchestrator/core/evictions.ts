/**
 * Evicts tasks from a node whose capacity shrank, for example after a hardware change: the newest
 * tasks go until the rest fits. An operation on volumes evicts the tasks of a lost node.
 */
import { isCanary } from "../../../../shared/model/canary.js";
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { Task } from "../../../../shared/model/task.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action } from "./action.js";
import { actionChanges } from "./action-changes.js";
import { admitStops } from "./admit-stops.js";
import { tasksBeyondCapacity } from "./node-eligibility.js";
import { moveAway } from "./repair-slot.js";
import { type PlanTime, ServiceContext } from "./service-context.js";
import { slotKey, slotOf, tasksOfSlot } from "./slot.js";

export interface Eviction {
  readonly serviceId: ServiceId;
  readonly action: Action;
}

export interface EvictionPlan {
  readonly evictions: readonly Eviction[];
  /** `retry`: check again later, even if no event occurs. */
  readonly outcome: "fits" | "retry";
}

export function planEvictions(view: StoreView, nodeId: NodeId, time: PlanTime): EvictionPlan {
  const excess = tasksBeyondCapacity(view, nodeId);
  const evictions: Eviction[] = [];
  for (const serviceId of new Set(excess.map((task) => task.serviceId))) {
    const service = view.service(serviceId);
    if (service === undefined) continue;
    const context = new ServiceContext(view, service, time, new Map());
    const planned = excess
      .filter((task) => task.serviceId === serviceId)
      .flatMap((task) => evict(task, context));
    for (const action of admitStops(planned, context).actions)
      evictions.push({ serviceId, action });
  }
  return { evictions, outcome: excess.length === 0 ? "fits" : "retry" };
}

/**
 * Shuts down a task of a lost node, and gives it a successor as the orchestrator would. An operation does that in the
 * command that takes the task's volumes elsewhere, so that no assignments want the task to run on an outdated copy.
 */
export function lostTaskChanges(
  view: StoreView,
  taskId: TaskId,
  successorId: TaskId,
  atMs: number,
): Change[] {
  const task = view.task(taskId);
  const service = task && view.service(task.serviceId);
  if (task === undefined || service === undefined) return [];
  const context = new ServiceContext(view, service, { atMs, nowMs: 0 }, new Map());
  const [action = { kind: "stop-task", taskId } as const] = evict(task, context);
  return actionChanges(view, action, { serviceId: service.id, atMs, newTaskId: () => successorId });
}

function evict(task: Task, context: ServiceContext): readonly Action[] {
  const { service, view } = context;
  const runTasks = tasksOfSlot(view, service.id, slotKey(task)).filter(
    ({ run }) => run === task.run,
  );
  const slot = slotOf(slotKey(task), runTasks);
  const newest = slot.active.at(-1);
  const isBeingReplaced = newest !== undefined && newest.id !== task.id;
  return isBeingReplaced
    ? stopIfReplacementIsStuck(task, newest)
    : moveAway(task, slot, contextOf(task, context)).actions;
}

/**
 * The old task stays until its start-first replacement runs. If no other node can take the
 * replacement, the old task is stopped anyway, or the node would stay overcommitted for ever. A
 * stop-first successor may keep failing, so the old task does not wait for it.
 */
function stopIfReplacementIsStuck(task: Task, successor: Task): readonly Action[] {
  const isStuck = successor.status.state === "pending" && successor.status.error !== undefined;
  return isStuck || successor.replaces === task.id ? [{ kind: "stop-task", taskId: task.id }] : [];
}

function contextOf(task: Task, context: ServiceContext): ServiceContext {
  if (task.run !== undefined) return context.ofRun(task.revision);
  return isCanary(context.service, task) ? context : (context.stable() ?? context);
}
