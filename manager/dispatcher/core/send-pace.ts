/**
 * Limits how many sets all agents together are sent. Each set costs the leader a message, a report
 * and its answer, and the agent a write to its disk, however few changes it has. So when many nodes
 * get many changes, each waits for its turn and then gets all of them at once.
 */
import { SECOND_MS } from "../../../shared/core/time.js";

/** After a quiet time, this many sets with changed tasks are sent without delay. */
export const BURST_SETS = 1_000;

export type SendPaces = Readonly<Record<"tasks" | "additions" | "removals", SendPace>>;

export function sendPaces(): SendPaces {
  return {
    tasks: new SendPace({ setsPerSecond: 250, burstSets: BURST_SETS }),
    // A task with a published port changes the networks of all nodes twice: it is placed, and it
    // runs.
    additions: new SendPace({ setsPerSecond: 250, burstSets: 3 * BURST_SETS }),
    // A stop waits one second for its endpoint to be removed, so a thousand nodes must have their
    // turn in less.
    removals: new SendPace({ setsPerSecond: 1_500, burstSets: BURST_SETS }),
  };
}

class SendPace {
  readonly #intervalMs: number;
  readonly #burstSets: number;
  /** When all sets so far would have been sent at the steady rate. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor({
    burstSets,
    setsPerSecond,
  }: {
    readonly setsPerSecond: number;
    readonly burstSets: number;
  }) {
    this.#burstSets = burstSets;
    this.#intervalMs = SECOND_MS / setsPerSecond;
  }

  /** Reserves the next turn. @returns the milliseconds until then */
  reserve(nowMs: number): number {
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + this.#intervalMs;
    return Math.max(0, this.#busyUntilMs - nowMs - this.#burstSets * this.#intervalMs);
  }
}
