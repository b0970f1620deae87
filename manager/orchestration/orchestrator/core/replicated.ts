/**
 * Replicated mode: which slots are missing, and which are surplus. Restarts and replacements within
 * a slot are handled by `repair-slot.ts`.
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { isReady } from "../../../../shared/model/task.js";
import { isOnDownNode } from "./node-eligibility.js";
import type { ServiceContext } from "./service-context.js";
import { compareSlots, isHeld, latestTask, type Slot } from "./slot.js";
import { removeSlot, type SlotPlan, vacantNumbers } from "./slot-plan.js";
import { isInterrupted } from "./stop-slot.js";
import { isOutdated } from "./updater/slot-progress.js";

/** @param slots all slots of the service, ordered by number */
export function planReplicatedSlots(
  replicas: number,
  slots: readonly Slot[],
  context: ServiceContext,
): SlotPlan {
  const held = slots.filter(isHeld);
  const surplus = held.length <= replicas ? [] : byPriority(held, context).slice(replicas);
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
 * Orders slots by priority to keep: running slots first, then those that are up to date (so that
 * promoted canaries stay), then the primary, then those whose node has the fewest copies of the service (so that the
 * remaining tasks stay balanced), then low numbers. Aborted canaries come last, even if they run: they
 * must not take the place of a task that is restarting.
 */
function byPriority(held: readonly Slot[], context: ServiceContext): Slot[] {
  const { service, view } = context;
  const { rollbackOf = Infinity } = view.revision(service.id, service.revision) ?? {};
  // Only a rollback that ends a hold leaves a surplus without a change of the number of replicas.
  const { frame, previous, revision: current } = service;
  const endsHold =
    previous?.revision !== current &&
    previous?.frame.Mode?.Replicated?.Replicas === frame.Mode?.Replicated?.Replicas;
  const restored = endsHold ? rollbackOf : Infinity;
  const graded = held.map((slot) => {
    const outdated = isOutdated(slot, context);
    const { revision = 0 } = latestTask(slot) ?? {};
    const takenBack = outdated && revision > restored ? revision : 0;
    const serves =
      (isRunning(slot) || isInterrupted(slot, context)) && !isLostMember(slot, context);
    const grade = (serves ? 0 : 4) + (outdated ? 2 : 0) + Number(!context.hasPrimary(slot));
    return { slot, takenBack, serves, grade, copy: 0 };
  });
  type Graded = (typeof graded)[number];
  const byGrade = (a: Graded, b: Graded): number => a.takenBack - b.takenBack || a.grade - b.grade;
  const copiesOn = new Map<NodeId, number>();
  for (const one of graded.sort(byGrade)) {
    const nodeId = latestTask(one.slot)?.nodeId;
    const withoutNode = one.serves ? 1 : Number.MAX_SAFE_INTEGER;
    one.copy = nodeId === undefined ? withoutNode : (copiesOn.get(nodeId) ?? 0) + 1;
    if (nodeId !== undefined) copiesOn.set(nodeId, one.copy);
  }
  return graded
    .sort((a, b) => byGrade(a, b) || a.copy - b.copy || compareSlots(a.slot, b.slot))
    .map(({ slot }) => slot);
}

/** If such a slot stayed, the removal of a ready one would wait for the minimum. */
function isLostMember({ active }: Slot, { availability, view }: ServiceContext): boolean {
  return availability !== undefined && active.every((task) => isOnDownNode(view, task));
}

function isRunning(slot: Slot): boolean {
  return slot.active.some(isReady);
}
