/**
 * The holds of this node. No task starts on a volume while an operation has a hold on it.
 *
 * Invariants:
 * - A hold that has ended never begins again, so its id stands for a time without a break.
 * - A task that waits for a hold starts without a manager only if that hold was never sealed.
 * - Holds are kept in memory, because the copy may fill the disk. A restart of the daemon ends them,
 *   and then only a manager starts the tasks that wait.
 */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { HoldOrder } from "../../shared/model/volumes/volume-orders.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";

/** A leader stores a stop right after its hold. Until then, the hold only delays restarts. */
const CONFIRM_WITHIN_MS = 30_000;
/** A late order follows its hold's end by seconds, and a node has few operations at a time. */
const HOLDS_KEPT = 1_000;

interface Hold {
  readonly names: Set<string>;
  readonly ended: AbortController;
  limit?: Timer;
  /** Present until the assignments list the hold. */
  unconfirmed?: Timer | undefined;
  hasLapsed?: true;
}

export class VolumeHolds {
  readonly #clock: Clock;
  /** Oldest first, including those that have ended. */
  readonly #holds = new Map<string, Hold>();
  #onChange: (() => void) | undefined;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
  }

  /**
   * A repeated order neither prolongs nor unseals its hold.
   * @throws FailedPreconditionError the hold has ended
   */
  hold({ holdId, limitMs, names }: HoldOrder): void {
    if (limitMs !== "sealed" && !this.#holds.has(holdId)) {
      const added = this.#add(holdId);
      added.limit = this.#clock.after(limitMs, () => {
        added.hasLapsed = true;
        this.#end(added, "reached its time limit");
      });
      added.unconfirmed = this.#clock.after(CONFIRM_WITHIN_MS, () =>
        this.#end(added, "was not confirmed by a leader"),
      );
    }
    const hold = this.#active(holdId);
    for (const name of names) hold.names.add(name);
    if (limitMs === "sealed") hold.limit?.cancel();
  }

  /**
   * The signal aborts when the hold ends.
   * @throws FailedPreconditionError the node does not have this hold
   */
  signalOf(holdId: string): AbortSignal {
    return this.#active(holdId).ended.signal;
  }

  /**
   * Ends the holds whose operations are over.
   * @param stored the holds that the latest assignments list
   */
  confirm(stored: readonly string[]): void {
    // The order of a hold precedes its listing, so an unknown one was lost in a restart.
    for (const holdId of stored.filter((id) => !this.#holds.has(id)))
      this.#add(holdId).ended.abort(interrupted());
    for (const [holdId, hold] of this.#holds) {
      if (stored.includes(holdId)) {
        if (hold.unconfirmed !== undefined) this.#supersede(hold);
        hold.unconfirmed?.cancel();
        hold.unconfirmed = undefined;
      } else if (hold.unconfirmed === undefined && isActive(hold)) this.#end(hold, "was ended");
    }
  }

  heldNames(): readonly string[] {
    return [...this.#holds.values()].filter(isActive).flatMap(({ names }) => [...names]);
  }

  /** Whether the hold has reached its limit without a seal: the current copies are the same. */
  hasLapsed(holdId: string): boolean {
    return this.#holds.get(holdId)?.hasLapsed === true;
  }

  /** Sets the function that is called when tasks may have become free to start. */
  onChange(listener: () => void): void {
    this.#onChange = listener;
  }

  /** Ends all holds and their timers, and starts no task. */
  close(): void {
    this.#onChange = undefined;
    for (const hold of this.#holds.values()) {
      hold.limit?.cancel();
      this.#end(hold, "was interrupted, because the node's agent has ended");
    }
  }

  /** A volume is in one operation at a time. The hold of one that ended before its stop must not prolong the next. */
  #supersede(latest: Hold): void {
    for (const hold of this.#holds.values()) {
      if (hold === latest) return;
      if (isActive(hold) && [...hold.names].some((name) => latest.names.has(name)))
        this.#end(hold, "was ended");
    }
  }

  #add(holdId: string): Hold {
    if (this.#holds.size >= HOLDS_KEPT) {
      const [oldest = ""] = [...this.#holds].find(([, hold]) => !isActive(hold)) ?? [];
      this.#holds.delete(oldest);
    }
    const hold: Hold = { names: new Set(), ended: new AbortController() };
    this.#holds.set(holdId, hold);
    return hold;
  }

  #active(holdId: string): Hold {
    const hold = this.#holds.get(holdId);
    if (hold === undefined) throw interrupted();
    hold.ended.signal.throwIfAborted();
    return hold;
  }

  /** The limit keeps running, because the leader may be lost before it starts the tasks. */
  #end(hold: Hold, how: string): void {
    hold.unconfirmed?.cancel();
    hold.ended.abort(new FailedPreconditionError(`the stop of the services ${how}`));
    this.#onChange?.();
  }
}

function isActive({ ended }: Hold): boolean {
  return !ended.signal.aborted;
}

function interrupted(): FailedPreconditionError {
  return new FailedPreconditionError(
    "the stop of the services was interrupted by a restart of the node's skepd",
  );
}
