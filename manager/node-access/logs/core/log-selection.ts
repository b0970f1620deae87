/** Which tasks a reader of logs has asked for, and which of them have a log. */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal, observedRank } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";

export type LogSelection =
  | { readonly kind: "service"; readonly serviceId: ServiceId }
  | { readonly kind: "task"; readonly taskId: TaskId };

export function selectedTasks(view: StoreView, selection: LogSelection): readonly Task[] {
  if (selection.kind === "service") return view.tasksOfService(selection.serviceId);
  const task = view.task(selection.taskId);
  return task === undefined ? [] : [task];
}

export function isSelected(task: Task, selection: LogSelection): boolean {
  return selection.kind === "service"
    ? task.serviceId === selection.serviceId
    : task.id === selection.taskId;
}

/** Whether the task has started, or is about to: a task with a health check writes before it runs. */
export function hasLog({ nodeId, status: { state } }: Task): boolean {
  return (
    nodeId !== undefined && state !== "rejected" && observedRank(state) >= observedRank("starting")
  );
}

/** Whether none of the tasks can write any more, and no other task can be selected later. */
export function isComplete(view: StoreView, selection: LogSelection): boolean {
  if (selection.kind === "service" && view.service(selection.serviceId) !== undefined) return false;
  return selectedTasks(view, selection).every(({ status }) => isTerminal(status.state));
}
