/**
 * Executes an action within a transaction. An action that no longer fits the store's head has no
 * effect.
 */
import { newId, type ServiceId, type TaskId } from "../../../shared/model/ids.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Transaction } from "../../store/store-access.js";
import type { Action } from "./core/action.js";
import { actionChanges } from "./core/action-changes.js";

/**
 * An action is at most two changes, and a command holds at most 1000 (`manager/store/limits.ts`).
 */
export const ACTIONS_PER_COMMAND = 500;

export function executeAction(
  tx: Transaction,
  { serviceId, action }: { readonly serviceId: ServiceId; readonly action: Action },
  random: Random,
): void {
  const newTaskId = (): TaskId => newId<TaskId>(random);
  const changes = actionChanges(tx.view, action, { serviceId, atMs: tx.atMs, newTaskId });
  for (const change of changes) tx.apply(change);
}
