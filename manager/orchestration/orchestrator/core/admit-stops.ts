/** Removes the actions from a plan that would take its service below its minimum of ready tasks. */
import type { Task } from "../../../../shared/model/task.js";
import type { Action } from "./action.js";
import { Availability } from "./availability.js";
import type { ServiceContext } from "./service-context.js";

export interface Admission {
  readonly actions: readonly Action[];
  /** The actions that must wait. They are planned again when a task becomes ready. */
  readonly held: readonly Action[];
}

/** Earlier actions take precedence. */
export function admitStops(planned: readonly Action[], context: ServiceContext): Admission {
  const availability = Availability.of(context.view, context.service);
  if (availability === undefined) return { actions: planned, held: [] };
  const actions: Action[] = [];
  const held: Action[] = [];
  for (const action of planned) {
    const task = stoppedTask(action, context);
    if (task && !availability.canSpare([task]) && !isOverridden(action, task, context)) {
      held.push(action);
      continue;
    }
    if (task) availability.take(task);
    actions.push(action);
  }
  return { actions, held };
}

/** The task that the action stops, now or once its successor is prepared. */
export function stoppedTask(action: Action, { view }: ServiceContext): Task | undefined {
  if (!("taskId" in action) || action.kind === "start-task") return undefined;
  if (action.kind !== "replace-task") return view.task(action.taskId);
  if (action.order === "start-first") return undefined;
  return view.task(action.successor.replaces ?? action.taskId);
}

/**
 * Whether the action belongs to an update that ignores the minimum. That permission does not extend
 * to a drain or a move that waits at the same time.
 */
function isOverridden(action: Action, task: Task, context: ServiceContext): boolean {
  if (context.service.update?.ignoresMinimum !== true) return false;
  if (action.kind === "remove-task") return true;
  if (context.isCurrent(task)) return false;
  if (action.kind === "replace-task") return action.successor.revision !== task.revision;
  return action.kind === "stop-task" && context.eligibilityOf(task) === "eligible";
}
