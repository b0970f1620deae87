/**
 * Chooses the slots that an update replaces next: first those that are not ready, and last the
 * primary.
 */
import { canaryRevision } from "../../../../../shared/model/canary.js";
import { isPlaced, isReady } from "../../../../../shared/model/task.js";
import type { Availability } from "../availability.js";
import { isLostWithNode } from "../node-eligibility.js";
import type { ServiceContext } from "../service-context.js";
import { compareSlots, type Slot } from "../slot.js";
import { isStopped } from "../stop-slot.js";
import type { SlotProgress } from "./slot-progress.js";
import type { UpdateSettings } from "./update-settings.js";

export interface SlotState {
  readonly slot: Slot;
  readonly progress: SlotProgress;
}

interface NextSlots {
  readonly slots: readonly Slot[];
  /**
   * The slots that the parallelism allows, but that wait because the service is below its minimum.
   */
  readonly held?: readonly Slot[];
  readonly wakeInMs?: number;
}

/** @param inProgress the number of slots that count against the parallelism already */
export function nextSlots(
  states: readonly SlotState[],
  inProgress: number,
  context: ServiceContext,
  { monitorMs, parallelism }: UpdateSettings,
): NextSlots {
  const outdated = states
    .filter(({ progress }) => progress.kind === "outdated")
    .map(({ slot }) => slot);
  const free = outdated.filter((slot) => !isStopped(slot, context));
  // A slot that is stopped for its volumes is as unavailable as one that is being updated.
  const room = Math.max(0, parallelism - inProgress - (outdated.length - free.length));
  const isForced = context.service.update?.ignoresMinimum === true;
  // The primary is replaced last, so that its role moves once, to a task that is updated and ready.
  const primaryWaits = isForced ? outdated.length > room : outdated.length + inProgress > 1;
  // A slot with two active tasks first stops the newer one (see `repairSlot`).
  const candidates = free
    .filter(
      (slot) =>
        slot.active.length < 2 && !(primaryWaits && context.hasPrimary(slot) && isSettled(slot)),
    )
    .sort((a, b) => byUpdateOrder(a, b, context) || compareSlots(a, b));
  const { availability } = context;
  // Canaries do not count towards the minimum.
  if (availability === undefined || canaryRevision(context.service) !== undefined)
    return { slots: candidates.slice(0, room) };

  const notServing = candidates.filter((slot) => !serves(slot, availability));
  const broken = [
    ...notServing.filter((slot) => !lacksNode(slot, context)),
    ...notServing.filter((slot) => lacksNode(slot, context)),
  ];
  const ordered = [...broken, ...candidates.filter((slot) => serves(slot, availability))];
  const spare = availability.ready - availability.minimum;
  const { revision } = context.service;
  const updated = states.filter(
    ({ progress, slot }) =>
      progress.kind !== "outdated" &&
      [...slot.active, ...slot.past].some((task) => task.revision === revision),
  );
  // Members that have lost their quorum become ready only together, whatever the parallelism.
  if (updated.length === 0)
    return {
      slots: ordered.slice(0, Math.max(room, Math.min(broken.length, availability.lacking))),
    };
  const slots = ordered.slice(0, room);
  if (isForced) return { slots };
  // No updated slot serves, so the update waits: the old tasks may lack nothing but their quorum,
  // and the new revision may be the cause.
  if (spare < 0 && updated.every(({ slot }) => !serves(slot, availability)))
    return { slots: [], held: slots };

  // The update does not rely on its own tasks while they may still fail it.
  const monitoredMs: number[] = [];
  for (const { progress, slot } of updated)
    if (progress.kind === "settled" && progress.agoMs < monitorMs && serves(slot, availability))
      monitoredMs.push(monitorMs - progress.agoMs);
  if (monitoredMs.length === 0) return { slots };
  return {
    slots: slots.slice(0, broken.length + Math.max(0, spare - monitoredMs.length)),
    wakeInMs: monitoredMs.reduce((a, b) => Math.min(a, b)),
  };
}

/**
 * Whether the slot's newest task may be serving. During a start-first replacement, that is the new
 * task.
 */
function serves({ active }: Slot, availability: Availability): boolean {
  const newest = active.at(-1);
  return newest !== undefined && availability.protects(newest);
}

/**
 * A slot without a working node is updated later. Its new task may wait for ever, and would then
 * hold up a member that the update can repair.
 */
function lacksNode({ active }: Slot, { view }: ServiceContext): boolean {
  return active.some((task) => !isPlaced(task) || isLostWithNode(view, task));
}

/** Slots that are not ready come first: replacing them costs no availability. */
function byUpdateOrder(a: Slot, b: Slot, context: ServiceContext): number {
  if (isSettled(a) !== isSettled(b)) return isSettled(a) ? 1 : -1;
  if (context.hasPrimary(a) !== context.hasPrimary(b)) return context.hasPrimary(a) ? 1 : -1;
  return 0;
}

/** The slot's only task is ready, or its last one ended and must not be restarted. */
function isSettled(slot: Slot): boolean {
  if (slot.active.length === 0) return true;
  return slot.active.length === 1 && slot.active.every(isReady);
}
