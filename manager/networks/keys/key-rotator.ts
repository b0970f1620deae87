/**
 * The leader's loop that replaces the keys of encrypted networks every twelve hours. One rotation
 * is one command: hosts then send with the key that they have known since the rotation before.
 */
import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { needsIpsec } from "../../../shared/model/encryption-switch.js";
import { sendingKey } from "../../../shared/model/network-key.js";
import type { Node } from "../../../shared/model/node.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreAccess } from "../../store/store-access.js";
import { nextKey } from "./new-keys.js";

/** Docker Swarm rotates its keys at the same interval. */
export const ROTATION_MS = 12 * HOUR_MS;
/**
 * The keys are rotated at this age if a host has sent so many packets that the sequence numbers of
 * its current key run out. By then, all hosts have received the next key.
 */
const EARLY_ROTATION_MS = MINUTE_MS;

export interface KeyRotatorOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  /** Must be cryptographically secure. */
  readonly random: Random;
  readonly logger: Logger;
}

export class KeyRotator implements LeaderLoop {
  readonly name = "network key rotator";
  readonly #options: KeyRotatorOptions;

  constructor(options: KeyRotatorOptions) {
    this.#options = options;
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, logger, store } = this.#options;
    const loop: ControlLoop<"keys"> = new ControlLoop<"keys">({
      name: this.name,
      clock,
      logger: logger.child({ part: this.name }),
      reconcile: async () => {
        const waitMs = await this.#rotateIfDue();
        if (waitMs !== undefined) loop.enqueueAfter("keys", waitMs);
      },
    });
    const watch = store.watch(({ events }) => {
      if (events.some(mayCauseRotation)) loop.enqueue("keys");
    });
    try {
      loop.enqueue("keys");
      await loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  /** @returns the time until the next rotation; undefined if no network is encrypted */
  async #rotateIfDue(): Promise<number | undefined> {
    const { random, store } = this.#options;
    const { committed } = store;
    if (!committed.networks().some(needsIpsec)) return undefined;
    // The age is measured by the wall clock, which also runs while no manager does.
    return await store.update((tx) => {
      const waitMs = untilRotation(tx.view, tx.atMs);
      if (waitMs > 0) return waitMs;
      tx.apply(nextKey(tx.view, tx.atMs, random));
      return EARLY_ROTATION_MS; // a host may report the next key, too
    });
  }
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
