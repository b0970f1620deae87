/**
 * The leader's loop that stores on which hosts the slots have their directories, so that the cluster remembers
 * it when the tasks and services that showed it are gone.
 */
import type { Loop, LoopContext } from "../../../leader/loops/loop.js";
import {
  DirectoryIndex,
  progressOf,
} from "../../../scheduling/volumes/core/directories/directory-index.js";
import { epochOf } from "../../../scheduling/volumes/core/directories/reported-directories.js";
import { hasRoom } from "../../../store/batches.js";
import type { StoreEvent } from "../../../store/core/change.js";
import {
  becameReadable,
  isReadableByManagers,
  RECORDS_FORMAT,
} from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { planDirectories } from "./core/plan-directories.js";
import { putDirectories } from "./write-volumes.js";

export function directoryKeeper({ store }: LoopContext): Loop {
  return {
    name: "directory keeper",
    wakesOn: (event) => isRelevant(store.committed, event),
    pass: () => store.update(storeDirectories),
  };
}

function isRelevant(view: StoreView, event: StoreEvent): boolean {
  const index = view.index(DirectoryIndex);
  if (index.stored.size === 0 && !index.hasServices && epochOf(view) === 0) return false;
  if (index.isAffectedBy(event)) return true;
  if (event.type === "node") return becameReadable(view, event.before, RECORDS_FORMAT);
  if (event.type !== "task") return event.type === "service";
  // The start of a task ends a relocation, also that of a service with only anonymous volumes.
  if (event.after === undefined || progressOf(event.before) === progressOf(event.after))
    return false;
  return index.isRelocated(view.service(event.after.serviceId)?.frame.Name ?? "");
}

/** The events of this command lead to the next, for the records that did not fit. */
function storeDirectories(tx: Transaction): void {
  if (!isReadableByManagers(tx.view, RECORDS_FORMAT)) return;
  for (const [slot, facts] of planDirectories(tx.view))
    if (hasRoom(tx)) putDirectories(tx, slot, facts);
}
