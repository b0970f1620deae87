/**
 * Limits how many sets of changed tasks all agents together are sent. Each set costs the leader a
 * message, a report and its answer, and the agent a write to its disk, however few tasks it has. So
 * when many nodes get many tasks, each waits for its turn and then gets all of its changes at once.
 */
const SETS_PER_SECOND = 250;
/** So many sets after a quiet time are not delayed. */
export const BURST_SETS = 1_000;

const INTERVAL_MS = 1_000 / SETS_PER_SECOND;

export class SendPace {
  /** When all sets so far would have been sent at the steady rate. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  /** Reserves the next turn. @returns the milliseconds until then */
  reserve(nowMs: number): number {
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + INTERVAL_MS;
    return Math.max(0, this.#busyUntilMs - nowMs - BURST_SETS * INTERVAL_MS);
  }
}
