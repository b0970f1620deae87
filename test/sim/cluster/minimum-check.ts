/** Checks that no decision takes a service below its minimum. It shares no code with the orchestrator. */
import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";

export const KEEPS_MINIMUM = "no voluntary act takes a service below its minimum";

/** The ready tasks that this command has stopped, although their services needed them. */
export function stoppedBelowMinimum(view: StoreView, events: readonly StoreEvent[]): Task[] {
  return events.flatMap(({ after, before, type }) => {
    if (type !== "task" || !before || !serves(view, before) || (after && isWanted(after)))
      return [];
    const { revision, update } = view.service(before.serviceId) ?? {};
    if (update?.ignoresMinimum && (before.revision !== revision || after?.desired === "remove"))
      return [];
    if (spareTasks(view, before.serviceId) >= 0) return [];
    return readySlots(view, before.serviceId).has(slotOf(before)) ? [] : before;
  });
}

/** Whether the task has a reason to stay, whatever waits for its stop. */
export function isNeeded(view: StoreView, task: Task): boolean {
  return serves(view, task) && spareTasks(view, task.serviceId) <= 0;
}

/** Infinite without a minimum. */
export function spareTasks(view: StoreView, id: ServiceId): number {
  const { Labels, Mode } = view.service(id)?.frame ?? {};
  const minimum = Math.min(
    Number(Labels?.["skep.min-available"] ?? 0),
    Mode?.Replicated?.Replicas ?? Infinity,
  );
  return minimum === 0 ? Infinity : readySlots(view, id).size - minimum;
}

function readySlots(view: StoreView, id: ServiceId): ReadonlySet<unknown> {
  return new Set(
    view
      .tasksOfService(id)
      .filter((task) => serves(view, task))
      .map(slotOf),
  );
}

function serves(view: StoreView, task: Task): boolean {
  const { container, notReady, state } = task.status;
  const node = task.nodeId && view.node(task.nodeId);
  if (node?.status.state !== "ready" || node.spec.DrainIgnoresMinAvailable) return false;
  if (task.revision >= (view.service(task.serviceId)?.update?.canaryFrom ?? Infinity)) return false;
  return isWanted(task) && state === "running" && !notReady && !container?.isUnhealthy;
}

function isWanted({ desired }: Task): boolean {
  return desired === "ready" || desired === "running";
}

function slotOf({ nodeId, slot }: Task): unknown {
  return slot === 0 ? nodeId : slot;
}
