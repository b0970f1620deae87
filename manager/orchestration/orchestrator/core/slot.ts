/**
 * A slot of a service with all of its tasks. Replicated services number their slots; in a global
 * service each node is a slot. Tasks are ordered by `version`, the sequence number of their last
 * change of desired state, because creation times come from clocks that may jump.
 */
import type { NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { isHeldBack, isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { NO_SLOT } from "../../../store/core/slot-index.js";
import type { StoreView } from "../../../store/core/view.js";

/** Slot number from 1, or the node id (global services). */
export type SlotKey = number | NodeId;

export interface Slot {
  readonly key: SlotKey;
  /** Tasks that should run: one, or two during a start-first replacement (older first). */
  readonly active: readonly Task[];
  /** Stopped tasks that are kept as history, newest last. */
  readonly past: readonly Task[];
  /** Tasks to delete once they have stopped. */
  readonly removing: readonly Task[];
}

const NONE: readonly Task[] = [];

export function slotKey(task: Task): SlotKey {
  return task.slot === NO_SLOT && task.nodeId !== undefined ? task.nodeId : task.slot;
}

/** Orders slots by number, or by node id. A service never has both. */
export function compareSlots(a: Slot, b: Slot): number {
  if (typeof a.key === "number" && typeof b.key === "number") return a.key - b.key;
  return a.key < b.key ? -1 : 1;
}

/** All stored tasks of the slot. */
export function tasksOfSlot(view: StoreView, serviceId: ServiceId, key: SlotKey): readonly Task[] {
  if (typeof key === "number") return view.tasksOfSlot(serviceId, key);
  return view.tasksOfNode(key).filter((task) => task.serviceId === serviceId);
}

/** Ordered by number, or by node id. */
export function groupBySlot(tasks: readonly Task[]): Slot[] {
  const bySlot = new Map<SlotKey, Task[]>();
  for (const task of tasks) {
    const key = slotKey(task);
    const group = bySlot.get(key);
    if (group === undefined) bySlot.set(key, [task]);
    else group.push(task);
  }
  return sortKeys(bySlot.keys()).map((key) => slotOf(key, bySlot.get(key) ?? NONE));
}

/** Typed arrays sort numbers without a comparator: several times faster for large services. */
function sortKeys(keys: Iterable<SlotKey>): SlotKey[] {
  const all = [...keys];
  if (all.some((key) => typeof key === "string")) return all.sort();
  return [...Uint32Array.from(all as number[]).sort()];
}

export function slotOf(key: SlotKey, tasks: readonly Task[]): Slot {
  const only = tasks.length === 1 ? tasks[0] : undefined;
  if (only !== undefined) return slotWithOneTask(key, only, tasks);
  const ordered = [...tasks].sort(byVersion);
  return {
    key,
    active: ordered.filter((task) => shouldRun(task.desired)),
    past: ordered.filter((task) => task.desired === "shutdown"),
    removing: ordered.filter((task) => task.desired === "remove"),
  };
}

/** Most slots hold one task, and a service may have 100,000 of them: avoids allocations. */
function slotWithOneTask(key: SlotKey, task: Task, tasks: readonly Task[]): Slot {
  if (shouldRun(task.desired)) return { key, active: tasks, past: NONE, removing: NONE };
  if (task.desired === "shutdown") return { key, active: NONE, past: tasks, removing: NONE };
  return { key, active: NONE, past: NONE, removing: tasks };
}

/**
 * Tasks that were changed by the same command of the Raft log have the same version. They are ordered
 * by creation time and then by id, but any total order would work.
 */
function byVersion(a: Task, b: Task): number {
  return a.version - b.version || a.createdAtMs - b.createdAtMs || (a.id < b.id ? -1 : 1);
}

/**
 * An occupied slot counts as one of the service's replicas. A slot is occupied while it has an active
 * task. It stays occupied if its last task has ended and must not be restarted: as in Docker, that
 * task is not replaced.
 */
export function isOccupied(slot: Slot): boolean {
  return slot.active.length > 0 || slot.past.length > 0;
}

/** The task that represents the slot: the newest active one, or the last one that ran. */
export function latestTask(slot: Slot): Task | undefined {
  return slot.active.at(-1) ?? slot.past.at(-1);
}

/**
 * No container of the task runs or will run: it ended, or it was cancelled before it was placed.
 */
export function hasStopped(task: Task): boolean {
  return isTerminal(task.status.state) || (!isPlaced(task) && !shouldRun(task.desired));
}

/**
 * The allocator or the scheduler has found no room for the task. A task that is held back has an error
 * too, but it has not been offered to them yet.
 */
export function isRefused(task: Task): boolean {
  const { error, state } = task.status;
  if (error === undefined || isTerminal(state) || !shouldRun(task.desired)) return false;
  return !isPlaced(task) && !isHeldBack(task);
}
