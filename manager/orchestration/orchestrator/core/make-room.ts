/**
 * Decides whether a start-first replacement that has no room becomes stop-first. That happens only under
 * the default order, and only if it helps: a task that fits nowhere leaves the old one running.
 */
import { hasDefaultOrder } from "../../../../shared/model/default-order.js";
import { isHeldBack, isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { Destinations } from "./destinations.js";
import type { ServiceContext } from "./service-context.js";
import { slotKey, tasksOfSlot } from "./slot.js";

/** `check-again`: there is room, at the latest once earlier tasks of the service have stopped. */
type RoomDecision = "check-again" | "keep" | "stop";

/** @returns what happens to the old task */
export function makeRoom(old: Task, successor: Task, context: ServiceContext): RoomDecision {
  const { service, view } = context;
  if (!isRefused(successor) || successor.relieves !== undefined) return "keep";
  const isLeaving = context.eligibilityOf(old) === "leaving";
  const { state } = service.update ?? {};
  const isRollback = state === "rollback_started" && !isLeaving;
  if (!hasDefaultOrder(service.frame, isRollback ? "rollback" : "update")) return "keep";
  if (isLeaving) return "stop";
  if (state !== "updating" && !isRollback) return "keep";
  // A network has no address left, unless the service itself is what cannot be allocated.
  if (successor.status.state === "new") return service.endpoint?.error ? "keep" : "stop";

  const nodes = view.nodes().filter(({ id }) => (successor.nodeId ?? id) === id);
  const without = (isGone: (task: Task) => boolean): Destinations =>
    new Destinations(
      view,
      service.id,
      successor.revision,
      (task) =>
        !isPlaced(task) ||
        (task.serviceId === service.id && (!shouldRun(task.desired) || isGone(task))),
    );
  const soon = without(() => false);
  if (nodes.some((node) => soon.accepts(node))) return "check-again";
  const freed = without((task) => tasksOfSlot(view, service.id, slotKey(task)).some(isRefused));
  return nodes.some((node) => node.id === old.nodeId && freed.accepts(node)) ? "stop" : "keep";
}

/** The allocator or the scheduler has found no room for the task. */
export function isRefused(task: Task): boolean {
  const { error, state } = task.status;
  if (error === undefined || isTerminal(state) || !shouldRun(task.desired)) return false;
  return !isPlaced(task) && !isHeldBack(task);
}
