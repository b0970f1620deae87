/** A clock controlled by a test. Timers fire in order of their due time, then of their creation. */
import type { Clock, Timer } from "./clock.js";
import { sleepOn } from "./sleep-on.js";

interface Due {
  readonly atMs: number;
  readonly order: number;
  readonly callback: () => void;
}

export class ManualClock implements Clock {
  #nowMs = 0;
  #created = 0;
  #epochMs: number;
  readonly #due = new Set<Due>();

  /** @param epochMs initial wall clock; fixed, so that test runs are reproducible */
  constructor(epochMs = Date.UTC(2026, 0, 1)) {
    this.#epochMs = epochMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#epochMs + this.#nowMs;
  }

  /** Sets the wall clock forward or back. Timers do not notice it. */
  shiftWall(ms: number): void {
    this.#epochMs += ms;
  }

  after(delayMs: number, callback: () => void): Timer {
    const due: Due = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#created++, callback };
    this.#due.add(due);
    return { cancel: () => void this.#due.delete(due) };
  }

  sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return sleepOn(this, delayMs, signal);
  }

  /** Number of pending timers. */
  get pending(): number {
    return this.#due.size;
  }

  /**
   * Advances time by `ms`. Runs each due timer, and the promise callbacks it triggers, in order.
   */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      await settle();
      const next = this.#next();
      if (next === undefined || next.atMs > untilMs) break;
      this.#due.delete(next);
      this.#nowMs = next.atMs;
      next.callback();
    }
    // Another caller may have advanced the time meanwhile.
    this.#nowMs = Math.max(this.#nowMs, untilMs);
    await settle();
  }

  #next(): Due | undefined {
    let first: Due | undefined;
    for (const due of this.#due) {
      if (first === undefined || due.atMs < first.atMs) first = due;
      else if (due.atMs === first.atMs && due.order < first.order) first = due;
    }
    return first;
  }
}

/** Runs all pending promise callbacks, by waiting for the next macrotask. */
function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
