/**
 * Stops a slot for an operation on its volumes. First the slot's task gets a successor, and the
 * successor gets its addresses. One command then gives the successor the task's place and shuts the
 * task down. So the room on the node is never free, and a node that stops a task can also start it
 * again.
 *
 * The successor has the desired state `ready`. Once the hold is sealed, only the orchestrator
 * starts it.
 */
import { isPlaced, isReady, type Task, waitsForHold } from "../../../../shared/model/task.js";
import { volumePlace } from "../../../scheduling/volumes/core/volume-node.js";
import { hasCommittedOperation } from "../../../scheduling/volumes/core/volume-stops.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action, NewTask } from "./action.js";
import type { ServiceContext } from "./service-context.js";
import { type Slot, slotKey } from "./slot.js";

/**
 * Whether an operation on volumes has stopped the slot. No update or rebalance changes such a slot.
 */
export function isStopped({ active }: Slot, context: ServiceContext): boolean {
  return active.some((task) => context.holdOf(task) !== undefined);
}

/**
 * Whether a slot that does not run is stopped for an operation on its volumes, or is starting after
 * it.
 */
export function isInterrupted({ active, key }: Slot, { service, view }: ServiceContext): boolean {
  return active.some(
    ({ holdId, revision }) =>
      holdId !== undefined || hasCommittedOperation(view, service, key, revision),
  );
}

/** Why the successor of a stopped task does not start yet; undefined for other tasks. */
export function describeStop(view: StoreView, task: Task): string | undefined {
  const service = waitsForHold(task) ? view.service(task.serviceId) : undefined;
  return service && volumePlace(view, service, slotKey(task), task.revision).wait?.reason;
}

/** @returns undefined if the slot is repaired as usual, which includes starting the successor */
export function planStop(slot: Slot, context: ServiceContext): readonly Action[] | undefined {
  const newest = slot.active.at(-1);
  const older = slot.active.at(-2);
  if (newest === undefined) return undefined;
  if (waitsForHold(newest) && !isPlaced(newest)) return handOver(older, newest, context);
  if (older !== undefined && isStopped(slot, context)) {
    // A start-first replacement is finished now, or made again after the stop.
    const surplus = isReady(newest) ? older : newest;
    return [{ kind: "stop-task", taskId: surplus.id }];
  }
  const holdId = context.holdOf(newest);
  if (holdId === undefined) return waitsForHold(newest) ? afterStop(newest, context) : undefined;
  const { id: taskId, nodeId, revision } = newest;
  if (newest.holdId === holdId || !nodeId || context.view.node(nodeId)?.status.state === "down")
    return [];
  const hold = { holdId, nodeId };
  const successor = { ...sameSlot(newest), revision, desired: "ready", hold } as const;
  return [{ kind: "replace-task", taskId, order: "start-first", successor }];
}

function handOver(old: Task | undefined, successor: Task, context: ServiceContext): Action[] {
  if (old === undefined) return [placeAnew(successor, context)];
  if (context.holdOf(old) !== successor.holdId)
    return [{ kind: "stop-task", taskId: successor.id }];
  if (successor.status.state === "new") return [];
  return [{ kind: "hand-over", taskId: old.id, successorId: successor.id }];
}

function afterStop(task: Task, context: ServiceContext): Action[] | undefined {
  const { service, view } = context;
  const { nodeId = task.nodeId, wait } = volumePlace(view, service, slotKey(task), task.revision);
  if (wait?.for === "backup") return [];
  return wait === undefined && nodeId === task.nodeId ? undefined : [placeAnew(task, context)];
}

/** The task has no container, so its replacement need not wait for its end. */
function placeAnew(task: Task, context: ServiceContext): Action {
  const revision = context.revisionAfter(task);
  const successor = { ...sameSlot(task), revision, desired: context.goal };
  return { kind: "replace-task", taskId: task.id, order: "stop-first", successor };
}

function sameSlot(task: Task): Pick<NewTask, "restarts" | "slot"> {
  return { slot: slotKey(task), restarts: { earlierMs: task.restartsAtMs ?? [], counts: "not" } };
}
