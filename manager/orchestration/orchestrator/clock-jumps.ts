/**
 * Notices when the wall clock is set, or the machine was suspended. Timers count on the monotonic
 * clock, so those that wait for a time of day are then wrong.
 */
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";

/** After a jump, a scheduled run is at most this late. */
const CHECK_EVERY_MS = MINUTE_MS;
/** Smaller jumps do not matter, because schedules count in seconds. */
const JUMP_MIN_MS = SECOND_MS / 2;

export class ClockJumps {
  readonly #clock: Clock;
  readonly #onJump: () => void;
  #timer: Timer | undefined;

  constructor(clock: Clock, onJump: () => void) {
    this.#clock = clock;
    this.#onJump = onJump;
  }

  /** Does nothing if it watches already. */
  watch(): void {
    if (this.#timer === undefined) this.#checkLater(this.#offsetMs());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #checkLater(knownMs: number): void {
    this.#timer = this.#clock.after(CHECK_EVERY_MS, () => {
      const hasJumped = Math.abs(this.#offsetMs() - knownMs) >= JUMP_MIN_MS;
      this.#checkLater(hasJumped ? this.#offsetMs() : knownMs);
      if (hasJumped) this.#onJump();
    });
  }

  #offsetMs(): number {
    return this.#clock.wallMs() - this.#clock.nowMs();
  }
}
