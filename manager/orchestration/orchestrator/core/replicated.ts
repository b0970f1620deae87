/**
 * Replicated mode: which slots are missing, and which are surplus. Restarts and replacements within
 * a slot are handled by `repair-slot.ts`.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isReady } from "../../../../shared/model/task.js";
import { isLostWithNode } from "./node-eligibility.js";
import type { ServiceContext } from "./service-context.js";
import { compareSlots, isOccupied, latestTask, type Slot } from "./slot.js";
import { removeSlot, type SlotPlan, vacantNumbers } from "./slot-plan.js";
import { isInterrupted } from "./stop-slot.js";
import { isOutdated } from "./updater/slot-progress.js";

/** @param slots all slots of the service, ordered by number */
export function planReplicatedSlots(
  replicas: number,
  slots: readonly Slot[],
  context: ServiceContext,
): SlotPlan {
  const occupied = slots.filter(isOccupied);
  const surplus = occupied.length <= replicas ? [] : byPriority(occupied, context).slice(replicas);
  const surplusKeys = new Set(surplus.map((slot) => slot.key));
  const kept =
    surplus.length === 0 ? occupied : occupied.filter((slot) => !surplusKeys.has(slot.key));
  return {
    slots,
    vacant: vacantNumbers(occupied, replicas - occupied.length),
    kept,
    updatable: kept,
    actions: surplus.flatMap(removeSlot),
  };
}

/** What decides whether a slot is kept when the service has too many. */
interface RankedSlot {
  readonly slot: Slot;
  /** The revision of an aborted canary, and 0 for other slots. */
  readonly abortedRevision: number;
  readonly serves: boolean;
  readonly isCurrent: boolean;
  readonly hasPrimary: boolean;
  /** 1 for the best slot on its node, 2 for the second best, and so on. */
  positionOnNode: number;
}

/**
 * Orders slots by priority to keep. Among slots of equal merit, those whose node has the fewest
 * tasks of the service come first, so that the remaining tasks stay balanced, and then low numbers.
 */
function byPriority(occupied: readonly Slot[], context: ServiceContext): Slot[] {
  const restored = revisionRestoredByAbort(context);
  const ranked = occupied.map((slot): RankedSlot => {
    const outdated = isOutdated(slot, context);
    const { revision = 0 } = latestTask(slot) ?? {};
    const serves =
      (isRunning(slot) || isInterrupted(slot, context)) && !isLostMember(slot, context);
    return {
      slot,
      abortedRevision: outdated && revision > restored ? revision : 0,
      serves,
      isCurrent: !outdated,
      hasPrimary: context.hasPrimary(slot),
      positionOnNode: 0,
    };
  });

  const slotsOnNode = new Map<NodeId, number>();
  for (const entry of ranked.sort(byMerit)) {
    const nodeId = latestTask(entry.slot)?.nodeId;
    if (nodeId === undefined) {
      entry.positionOnNode = entry.serves ? 1 : Number.MAX_SAFE_INTEGER;
      continue;
    }
    entry.positionOnNode = (slotsOnNode.get(nodeId) ?? 0) + 1;
    slotsOnNode.set(nodeId, entry.positionOnNode);
  }
  return ranked
    .sort(
      (a, b) =>
        byMerit(a, b) || a.positionOnNode - b.positionOnNode || compareSlots(a.slot, b.slot),
    )
    .map(({ slot }) => slot);
}

/**
 * Serving slots come first, then those that are up to date, so that promoted canaries stay, and
 * then the primary. Aborted canaries come last, even if they run: they must not take the place of a
 * task that is restarting.
 */
function byMerit(a: RankedSlot, b: RankedSlot): number {
  if (a.abortedRevision !== b.abortedRevision) return a.abortedRevision - b.abortedRevision;
  if (a.serves !== b.serves) return a.serves ? -1 : 1;
  if (a.isCurrent !== b.isCurrent) return a.isCurrent ? -1 : 1;
  if (a.hasPrimary !== b.hasPrimary) return a.hasPrimary ? -1 : 1;
  return 0;
}

/** The revision to which the service has returned by aborting its canaries, or else Infinity. */
function revisionRestoredByAbort({ service, view }: ServiceContext): number {
  const { frame, id, previous, revision } = service;
  // Only a rollback that ends a hold leaves a surplus without a change of the number of replicas.
  const endsHold =
    previous?.revision !== revision &&
    previous?.frame.Mode?.Replicated?.Replicas === frame.Mode?.Replicated?.Replicas;
  if (!endsHold) return Infinity;
  return view.revision(id, revision)?.rollbackOf ?? Infinity;
}

/**
 * Whether the service has a minimum, and the slot's tasks are all on down nodes. If such a slot
 * were kept, the removal of a ready slot would have to wait for the minimum.
 */
function isLostMember({ active }: Slot, { availability, view }: ServiceContext): boolean {
  return availability !== undefined && active.every((task) => isLostWithNode(view, task));
}

function isRunning(slot: Slot): boolean {
  return slot.active.some(isReady);
}
