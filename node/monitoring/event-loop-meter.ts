/**
 * Measures how late timers fire: while something blocks the event loop, or the process gets no CPU
 * time, `skepd` answers nothing. Unlike the samples of Prometheus' library, no scrape resets these:
 * one that is given up during a stall would lose it.
 */
import type { Histogram } from "prom-client";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";

/** A few wake-ups per second cost an idle host nothing, and miss no stall that matters. */
const PERIOD_MS = 100;

export class EventLoopMeter {
  readonly #delays: Histogram;
  readonly #clock: Clock;
  #timer: Timer | undefined;

  constructor(delays: Histogram, clock: Clock) {
    this.#delays = delays;
    this.#clock = clock;
  }

  /** Starts the meter, unless it is running already. */
  start(): void {
    if (this.#timer === undefined) this.#next();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #next(): void {
    const dueMs = this.#clock.nowMs() + PERIOD_MS;
    this.#timer = this.#clock.after(PERIOD_MS, () => {
      this.#delays.observe(Math.max(0, this.#clock.nowMs() - dueMs) / SECOND_MS);
      this.#next();
    });
  }
}
