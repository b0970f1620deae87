/** Which records of directories the leader stores. One without directories remembers that a user has left anonymous volumes behind. */
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { DirectoriesFacts } from "../../../../../shared/records/directories.js";
import {
  DirectoryIndex,
  progressOf,
} from "../../../../scheduling/volumes/core/directories/directory-index.js";
import { chosenNodeId } from "../../../../scheduling/volumes/core/directories/host-ties.js";
import { userOfSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @returns the facts of the slots whose records change */
export function planDirectories(view: StoreView): Map<string, DirectoriesFacts> {
  const index = view.index(DirectoryIndex);
  const changes = new Map<string, DirectoriesFacts>();
  for (const [slot, facts] of index.records("started")) {
    const { chosenNodeId: chosen, ...settled } = facts;
    // A relocation that the hosts have reported is stored first, like that of a user.
    const isChoiceOpen = chosen !== index.stored.get(slot)?.chosenNodeId || isOpen(view, slot);
    const wanted = isChoiceOpen ? facts : settled;
    if (canonicalText(wanted) !== canonicalText(index.stored.get(slot))) changes.set(slot, wanted);
  }
  return changes;
}

/** A user's choice is carried out once the last task that the slot has started is on the node. */
function isOpen(view: StoreView, slot: string): boolean {
  const user = userOfSlot(view, slot);
  const nodeId = user && chosenNodeId(view, user);
  if (nodeId === undefined || typeof user?.slot !== "number") return false;
  const [latest] = view
    .tasksOfSlot(user.service.id, user.slot)
    .filter((task) => shouldRun(task.desired) && progressOf(task) === "started")
    .sort((a, b) => b.version - a.version);
  return latest?.nodeId !== nodeId;
}
