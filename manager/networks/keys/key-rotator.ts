/**
 * The leader's loop that replaces the keys of encrypted networks every twelve hours. One rotation
 * is one command: hosts then send with the key that they have known since the rotation before.
 */
import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { needsIpsec } from "../../../shared/model/encryption-switch.js";
import { sendingKey } from "../../../shared/model/network-key.js";
import type { Node } from "../../../shared/model/node.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { nextKey } from "./new-keys.js";

/** Docker Swarm rotates its keys at the same interval. */
export const ROTATION_MS = 12 * HOUR_MS;
/**
 * The keys are rotated at this age if a host has sent so many packets that the sequence numbers of
 * its current key run out. By then, all hosts have received the next key.
 */
const EARLY_ROTATION_MS = MINUTE_MS;

export interface KeyRotatorOptions extends LoopContext {
  /** Must be cryptographically secure. */
  readonly random: Random;
}

export function keyRotator({ random, store }: KeyRotatorOptions): Loop {
  return {
    name: "network key rotator",
    wakesOn: mayCauseRotation,
    async pass({ repeatAfter }) {
      if (!store.committed.networks().some(needsIpsec)) return;
      repeatAfter(await store.update((tx) => rotateIfDue(tx, random)));
    },
  };
}

/** @returns the time until the next rotation */
function rotateIfDue(tx: Transaction, random: Random): number {
  // The age is measured by the wall clock, which also runs while no manager does.
  const waitMs = untilRotation(tx.view, tx.atMs);
  if (waitMs > 0) return waitMs;
  tx.apply(nextKey(tx.view, tx.atMs, random));
  return EARLY_ROTATION_MS; // a host may report the next key, too
}

/** The wall clock may have been wrong: a key from a distant future counts as old, too. */
function untilRotation(view: StoreView, atMs: number): number {
  const keys = view.cluster()?.networkKeys ?? [];
  const newest = keys.at(-1);
  if (newest === undefined) return 0;
  const current = sendingKey(keys)?.number ?? 0;
  const isSpent = view.nodes().some((node) => spentKey(node) >= current);
  return (isSpent ? EARLY_ROTATION_MS : ROTATION_MS) - Math.abs(atMs - newest.createdAtMs);
}

function spentKey(node: Node | undefined): number {
  return node?.description?.Network?.SpentKey ?? 0;
}

function mayCauseRotation(event: StoreEvent): boolean {
  if (event.type === "node") return spentKey(event.after) > spentKey(event.before);
  return event.type === "network";
}
