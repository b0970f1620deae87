/**
 * Deletes tasks from the store: removed tasks once they have stopped, and past tasks beyond the
 * history limit. Revisions are deleted with their last task, by `apply`.
 */
import type { Task } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Action } from "./action.js";
import { hasStopped, type Slot } from "./slot.js";

/** Docker's default, used until the cluster object exists. */
const DEFAULT_HISTORY_LIMIT = 5;

export const NO_HISTORY_LIMIT = -1;

/** Tasks to keep per slot, including active ones; negative: no limit. */
export function historyLimit(view: StoreView): number {
  return view.cluster()?.spec.Orchestration?.TaskHistoryRetentionLimit ?? DEFAULT_HISTORY_LIMIT;
}

/** @param isNeeded whether a past task must be kept regardless of the limit */
export function reapSlot(slot: Slot, limit: number, isNeeded: (task: Task) => boolean): Action[] {
  if (slot.past.length === 0 && slot.removing.length === 0) return [];
  const removed = slot.removing.filter(hasStopped);
  return [...removed, ...beyondLimit(slot, limit, isNeeded)].map(deleteTask);
}

function beyondLimit(
  slot: Slot,
  limit: number,
  isNeeded: (task: Task) => boolean,
): readonly Task[] {
  const excess = slot.active.length + slot.past.length - limit;
  if (limit < 0 || excess <= 0) return [];
  // The last task of a slot that must not be restarted is what holds the slot: without it the slot
  // would be filled again.
  const deletable = slot.active.length > 0 ? slot.past : slot.past.slice(0, -1);
  return deletable.filter((task) => hasStopped(task) && !isNeeded(task)).slice(0, excess);
}

function deleteTask(task: Task): Action {
  return { kind: "forget-task", taskId: task.id };
}
