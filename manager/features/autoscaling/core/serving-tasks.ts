/** The tasks that carry a service's load. */
import { isCanary } from "../../../../shared/model/canary.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import { isOnDownNode } from "../../../store/core/task-counts.js";
import type { StoreView } from "../../../store/core/view.js";

export type ServingTask = Task & { readonly nodeId: NodeId };

/** Canaries are left out, because they run in addition to the replicas. Ordered by slot. */
export function servingTasks(view: StoreView, service: Service): ServingTask[] {
  return view
    .tasksOfService(service.id)
    .filter((task): task is ServingTask => task.nodeId !== undefined)
    .filter((task) => shouldRun(task.desired) && isReady(task))
    .filter((task) => !isOnDownNode(view, task) && !isCanary(service, task))
    .sort((a, b) => a.slot - b.slot || (a.id < b.id ? -1 : 1));
}

/** During a start-first update, a slot has two serving tasks for a moment. */
export function countSlots(tasks: readonly Task[]): number {
  return new Set(tasks.map(({ slot }) => slot)).size;
}
