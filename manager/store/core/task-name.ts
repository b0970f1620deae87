/** Names of tasks and their containers: `web.3.<id>`, or `web.<node>.<id>` for a global service. */
import { serviceName } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import { NO_SLOT } from "./slot-index.js";
import type { StoreView } from "./view.js";

/** Uses the id of the service if the service was removed. */
export function taskName(view: StoreView, task: Task): string {
  const service = view.service(task.serviceId);
  const name = service === undefined ? task.serviceId : serviceName(service.frame);
  return `${name}.${shownSlot(view, task) ?? task.nodeId ?? ""}.${task.id}`;
}

/**
 * Slots of jobs are counted from 0, as in Docker.
 * @returns undefined for a task of a global service
 */
export function shownSlot(view: StoreView, task: Task): number | undefined {
  if (task.slot === NO_SLOT) return undefined;
  const isReplicatedJob = view.service(task.serviceId)?.frame.Mode?.ReplicatedJob !== undefined;
  return isReplicatedJob ? task.slot - 1 : task.slot;
}
