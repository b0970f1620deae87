/**
 * A clock that compensates for stalls of this process. While the event loop is blocked, heartbeats
 * wait unread in the kernel, and that time must not count as silence of the nodes. So deadlines are
 * measured on a clock that advances with every check, but only by a limited step if a check is
 * late.
 */

/** Interval of the dispatcher's liveness checks. */
export const CHECK_PERIOD_MS = 100;

/**
 * The longest one while no limit can be reached: waking up costs more than checking. Above the default
 * heartbeat period, so that a heartbeat usually comes first.
 */
export const QUIET_PERIOD_MS = 600;
/** How late a check may be, because timers are never exact. */
const TOLERANCE_MS = 100;

export class StallCompensatedClock {
  #compensatedMs = 0;
  #lastCheckMs: number;
  #periodMs = CHECK_PERIOD_MS;

  constructor(nowMs: number) {
    this.#lastCheckMs = nowMs;
  }

  /**
   * Must be called at every check. @returns the compensated time since the start, in
   * milliseconds.
   */
  tick(nowMs: number): number {
    this.#compensatedMs = this.at(nowMs);
    this.#lastCheckMs = nowMs;
    return this.#compensatedMs;
  }

  /** The next check is due so long after the last one. */
  expectCheck(periodMs: number): void {
    this.#periodMs = periodMs;
  }

  /** Whether the next check is later than a timer's inaccuracy explains. */
  hasStalled(nowMs: number): boolean {
    return nowMs - this.#lastCheckMs > this.#periodMs + TOLERANCE_MS;
  }

  /** The compensated time between two checks. */
  at(nowMs: number): number {
    return (
      this.#compensatedMs +
      Math.min(this.#periodMs + TOLERANCE_MS, Math.max(0, nowMs - this.#lastCheckMs))
    );
  }
}
