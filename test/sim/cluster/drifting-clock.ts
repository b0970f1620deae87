/** The clock of a host that runs at its own rate. */
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import { sleepOn } from "../../../shared/ports/sleep-on.js";

export class DriftingClock implements Clock {
  readonly #world: Clock;
  readonly #rate: number;
  readonly #wall: "drifting" | "true";

  /**
   * @param rate how many of its milliseconds pass in a true one
   * @param wall a manager needs the true date, because the shared log has one clock for all transactions
   */
  constructor(world: Clock, rate: number, wall: "drifting" | "true") {
    this.#wall = wall;
    this.#world = world;
    this.#rate = rate;
  }

  nowMs(): number {
    return this.#world.nowMs() * this.#rate;
  }

  wallMs(): number {
    if (this.#wall === "true") return this.#world.wallMs();
    return Math.round(this.#world.wallMs() - this.#world.nowMs() + this.nowMs());
  }

  /** It waits whole milliseconds, because a fraction may be too short to advance the clock. */
  after(delayMs: number, callback: () => void): Timer {
    return this.#world.after(Math.ceil(delayMs / this.#rate), callback);
  }

  sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return sleepOn(this, delayMs, signal);
  }
}
