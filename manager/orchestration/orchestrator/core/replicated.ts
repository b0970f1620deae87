/**
 * Replicated mode: which slots are missing, and which are surplus. Restarts and replacements within
 * a slot are handled by `repair-slot.ts`.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { compareSlots, isHeld, latestTask, type Slot } from "./slot.js";
import { removeSlot, type SlotPlan, vacantNumbers } from "./slot-plan.js";

/** @param slots all slots of the service, ordered by number */
export function planReplicatedSlots(replicas: number, slots: readonly Slot[]): SlotPlan {
  const held = slots.filter(isHeld);
  const surplus = held.length <= replicas ? [] : byPriority(held).slice(replicas);
  const surplusKeys = new Set(surplus.map((slot) => slot.key));
  const kept = surplus.length === 0 ? held : held.filter((slot) => !surplusKeys.has(slot.key));
  return {
    slots,
    vacant: vacantNumbers(held, replicas - held.length),
    kept,
    updatable: kept,
    actions: surplus.flatMap(removeSlot),
  };
}

/**
 * Orders slots by priority to keep: running slots first, then those whose node has the fewest
 * copies of the service (so that the remaining tasks stay balanced), then low numbers.
 */
function byPriority(held: readonly Slot[]): Slot[] {
  const runningFirst = [...held].sort((a, b) => Number(isRunning(b)) - Number(isRunning(a)));
  const copiesOn = new Map<NodeId, number>();
  const ranked = runningFirst.map((slot) => {
    const nodeId = latestTask(slot)?.nodeId;
    if (nodeId === undefined) return { slot, copy: Number.MAX_SAFE_INTEGER };
    const copy = (copiesOn.get(nodeId) ?? 0) + 1;
    copiesOn.set(nodeId, copy);
    return { slot, copy };
  });
  return ranked
    .sort(
      (a, b) =>
        Number(isRunning(b.slot)) - Number(isRunning(a.slot)) ||
        a.copy - b.copy ||
        compareSlots(a.slot, b.slot),
    )
    .map(({ slot }) => slot);
}

function isRunning(slot: Slot): boolean {
  return slot.active.some((task) => task.status.state === "running");
}
