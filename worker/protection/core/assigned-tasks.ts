/** What the protection of a host needs to know about its tasks. */
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import { isKeepalived } from "../../../shared/model/floating-address.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { hasPrimaryCheck } from "../../../shared/model/primary.js";
import { reservationOf } from "../../../shared/model/resources.js";
import { isRouter } from "../../../shared/model/router.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { volumesAreReplicated } from "../../../shared/model/volumes/local-volumes.js";

export type AssignedTasks = ReadonlyMap<
  TaskId,
  { readonly task: Task; readonly template: TaskTemplate | undefined }
>;

/** The router, keepalived and the members of a database are killed last, unless their spec has a score. */
export function isEssential({ serviceLabels, serviceName, template }: TaskTemplate): boolean {
  const score = template.ContainerSpec?.OomScoreAdj ?? 0;
  if (score !== 0) return score < 0;
  const frame = { Name: serviceName, Labels: serviceLabels };
  if (isRouter(frame) || isKeepalived(frame)) return true;
  return hasPrimaryCheck(template) || volumesAreReplicated(serviceLabels);
}

/** The sum of the reservations. A task and its successor share their room. */
export function placedMemoryBytes(tasks: AssignedTasks): number {
  const bySlot = new Map<string, number>();
  for (const { task, template } of tasks.values()) {
    if (!template || !shouldRun(task.desired) || isTerminal(task.status.state)) continue;
    const slot = `${task.serviceId}.${task.slot}`;
    const { memoryBytes } = reservationOf(template.template);
    bySlot.set(slot, Math.max(bySlot.get(slot) ?? 0, memoryBytes));
  }
  return [...bySlot.values()].reduce((sum, bytes) => sum + bytes, 0);
}
