/** The minimum of ready tasks, below which nothing that Skep does voluntarily takes a service. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { hasNetworkFault, isDown, isUnconfirmed, type Node } from "./node.js";
import { readSetting } from "./settings/setting.js";
import { AVAILABILITY } from "./settings/table/availability.js";
import { isReady, type Task } from "./task.js";
import { shouldRun } from "./task-state.js";

export const MIN_AVAILABLE_LABEL = AVAILABILITY.labels.tasks;
/** Managers that do not read this format of the state would ignore the minimum. */
export const MIN_AVAILABLE_FORMAT = 9;

/** The minimum that the service's label asks for; 0 if there is no label. */
export function requestedMinimum({ Labels }: ServiceFrame): number {
  if (Labels?.[MIN_AVAILABLE_LABEL] === undefined) return 0;
  return readSetting(AVAILABILITY.rows.tasks, Labels) ?? 0;
}

/**
 * The minimum that applies, or 0 if there is none. A service that was scaled below it keeps all its
 * replicas.
 */
export function minAvailable(frame: ServiceFrame): number {
  return Math.min(requestedMinimum(frame), frame.Mode?.Replicated?.Replicas ?? Infinity);
}

/** Whether the task was ready at its last report, and its node is not known to be lost. */
export function mayBeAvailable(task: Task, node: Node | undefined): boolean {
  if (node === undefined || isDown(node) || task.status.container?.isUnhealthy) return false;
  return shouldRun(task.desired) && isReady(task);
}

/** Whether the task counts towards the minimum: it is ready and reachable, and its node would report a change. */
export function isAvailable(task: Task, node: Node | undefined): boolean {
  if (task.addresses !== undefined && hasNetworkFault(node)) return false;
  return mayBeAvailable(task, node) && node?.status.state === "ready" && !isUnconfirmed(node);
}
