/** Says how far the one task of a helper service has come. */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import type { Task, TaskStatus } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import { isLostWithNode } from "../../orchestrator/core/node-eligibility.js";

export interface TaskContainer {
  readonly nodeId: NodeId;
  readonly containerId: string;
}

/** `status` is the status of the helper's task. It is undefined while the helper has no task. */
export type HelperState =
  | { readonly kind: "starting" | "node-down" | "removed"; readonly status: TaskStatus | undefined }
  | { readonly kind: "running"; readonly status: TaskStatus; readonly container: TaskContainer }
  | { readonly kind: "ended"; readonly status: TaskStatus };

export function helperState(view: StoreView, id: ServiceId): HelperState {
  const [task] = view.tasksOfService(id);
  if (view.service(id) === undefined) return { kind: "removed", status: task?.status };
  if (task === undefined) return { kind: "starting", status: undefined };
  const { status } = task;
  if (isTerminal(status.state)) return { kind: "ended", status };
  if (isLostWithNode(view, task)) return { kind: "node-down", status };
  const container = runningContainer(task);
  if (container === undefined) return { kind: "starting", status };
  return { kind: "running", status, container };
}

/** @returns undefined unless the task is running */
export function runningContainer({ nodeId, status }: Task): TaskContainer | undefined {
  if (status.state !== "running" || nodeId === undefined || status.container === undefined)
    return undefined;
  return { nodeId, containerId: status.container.containerId };
}
