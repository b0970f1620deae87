/**
 * Decides on the successors that lack a node, an address or their volumes, while their old tasks
 * serve. A successor that only a user can help fails the update. Under the default order, a
 * start-first successor that needs the room of its old task becomes a stop-first successor.
 */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { isHeldBack, isReady } from "../../../../../shared/model/task.js";
import { volumePlace } from "../../../../scheduling/volumes/core/volume-node.js";
import type { Action, NewTask } from "../action.js";
import type { ServiceContext } from "../service-context.js";
import { isRefused, type SlotKey, slotKey } from "../slot.js";
import { isStopped } from "../stop-slot.js";
import { awaitedPeer } from "./awaited-peer.js";
import type { SlotState } from "./next-slots.js";
import { type Succession, SuccessorRoom } from "./successor-room.js";
import type { UpdateSettings } from "./update-settings.js";

/** Another service of the same deployment may be about to give up the room. */
const ROOM_GRACE_MS = 3 * SECOND_MS;
/** The address of a stopped task is free after a minute, and the allocator then tries again. */
const ADDRESS_GRACE_MS = 90 * SECOND_MS;
/** Another service may take or free the room, which causes no event for this one. */
const ROOM_CHECK_MS = SECOND_MS;

export interface WaitingSuccessors {
  /** A succession whose new task cannot start without a user's help. */
  readonly blocked?: Succession | undefined;
  /** The actions that change slots to stop-first. */
  readonly fallbacks: ReadonlyMap<SlotKey, Action>;
  /** Set if a ready task keeps its room because of a disconnected host. */
  readonly keepsReadyTask?: boolean;
  readonly wakeInMs?: number | undefined;
}

export function planWaitingSuccessors(
  states: readonly SlotState[],
  context: ServiceContext,
  rules: UpdateSettings,
): WaitingSuccessors {
  const fallbacks = new Map<SlotKey, Action>();
  const waiting = states
    .map((state) => waitingSuccession(state, context, rules))
    .filter((succession) => succession !== undefined);
  if (waiting.length === 0) return { fallbacks };
  const room = new SuccessorRoom(context.view, context.service.id, context.service.revision);
  const fallbacksMax = fallbackLimit(states, rules);
  const addressGraceMs = lastStopMs(states) + ADDRESS_GRACE_MS - context.time.atMs;
  const awaitsPeer = awaitedPeer(context.view, context.service) !== undefined;
  let keepsReadyTask = false;
  let blocked: Succession | undefined;
  let wakeInMs = Infinity;
  for (const succession of waiting) {
    const { next } = succession;
    const need = needOf(succession, room, context);
    if (need === "operation") continue;
    if (need === "old-room" && fallbacks.size < fallbacksMax) {
      if (awaitsPeer && isReady(succession.old)) keepsReadyTask = true;
      else fallbacks.set(slotKey(next), stopFirst(succession, context));
    }
    let leftMs = ROOM_CHECK_MS;
    if (need === "user") leftMs = ROOM_GRACE_MS - context.ageMs(next);
    if (need === "address")
      leftMs = Math.max(addressGraceMs, ADDRESS_GRACE_MS - context.ageMs(next));
    if (leftMs > 0) wakeInMs = Math.min(wakeInMs, leftMs);
    else blocked ??= succession;
  }
  return { blocked, fallbacks, keepsReadyTask, ...(wakeInMs < Infinity && { wakeInMs }) };
}

/** Under a start-first order that a user has chosen, a successor waits for room, as in Docker. */
function waitingSuccession(
  { progress, slot }: SlotState,
  context: ServiceContext,
  rules: UpdateSettings,
): Succession | undefined {
  const [old, next] = slot.active;
  if (old === undefined || next === undefined || progress.kind === "outdated") return undefined;
  if (!isRefused(next) && !isHeldBack(next)) return undefined;
  if (next.relieves !== undefined || isStopped(slot, context)) return undefined;
  if (old.status.state !== "running" || context.eligibilityOf(old) !== "eligible") return undefined;
  return next.replaces !== undefined || rules.isDefaultOrder ? { old, next } : undefined;
}

/** What the successor waits for. `time`: it gets a node without any further decision. */
function needOf(
  succession: Succession,
  room: SuccessorRoom,
  { service, view }: ServiceContext,
): "address" | "old-room" | "operation" | "time" | "user" {
  const { next } = succession;
  if (isHeldBack(next)) {
    const { wait } = volumePlace(view, service, slotKey(next), next.revision);
    return wait?.for === "user" ? "user" : "operation";
  }
  if (next.status.state === "new") return "address";
  if (room.fitsBeside(succession)) return "time";
  if (room.fitsInstead(succession)) return next.replaces === undefined ? "old-room" : "time";
  return room.awaitsNode(succession) ? "time" : "user";
}

/** No parallelism limits the tasks that start together, so their slots go down one at a time. */
function fallbackLimit(states: readonly SlotState[], rules: UpdateSettings): number {
  if (!rules.startsTogether) return Infinity;
  return states.some(isChanging) ? 0 : 1;
}

/** The slot's new task is on its way, and will either free room or end the slot's downtime. */
function isChanging({ progress, slot }: SlotState): boolean {
  const newest = slot.active.at(-1);
  if (newest === undefined || isReady(newest) || progress.kind !== "starting") return false;
  return newest.replaces !== undefined || !isRefused(newest);
}

function lastStopMs(states: readonly SlotState[]): number {
  return states.reduce(
    (lastMs, { slot }) => Math.max(lastMs, slot.past.at(-1)?.updatedAtMs ?? 0),
    0,
  );
}

function stopFirst({ next, old }: Succession, context: ServiceContext): Action {
  if (!context.preparesSuccessors) return { kind: "stop-task", taskId: old.id };
  const successor: NewTask = {
    slot: slotKey(next),
    revision: context.service.revision,
    desired: "ready",
    restarts: { earlierMs: next.restartsAtMs ?? [], counts: "not" },
    replaces: old.id,
  };
  return { kind: "replace-task", taskId: next.id, order: "stop-first", successor };
}
