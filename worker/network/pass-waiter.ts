/** Lets callers wait for the passes that program the host's kernel. */
import { Wakeup } from "../../shared/async/wakeup.js";
import { EngineUnavailableError } from "../../shared/errors/engine-errors.js";
import type { Clock } from "../../shared/ports/clock.js";

/** Upper bound of a single wait; correctness does not depend on it. */
export const WAIT_LIMIT_MS = 15_000;
/** How long a task waits for its networks, which arrive with its assignment or just before. */
const NETWORKS_LIMIT_MS = 10_000;

export class PassWaiter {
  readonly #clock: Clock;
  readonly #passes = new Wakeup();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  passEnded(): void {
    this.#passes.wake();
  }

  /** Waits until a pass has ended, the limit is over, or `signal` aborts. */
  next(signal: AbortSignal, limitMs = WAIT_LIMIT_MS): Promise<void> {
    return this.#passes.waitAtMost(this.#clock, limitMs, signal);
  }

  /**
   * Calls `find` now and after each pass, until it has a result.
   * @throws EngineUnavailableError with the message if that takes too long
   */
  async until<Found>(
    find: () => Found | undefined | Promise<Found | undefined>,
    message: string,
    signal: AbortSignal,
  ): Promise<Found> {
    const deadlineMs = this.#clock.nowMs() + NETWORKS_LIMIT_MS;
    for (;;) {
      signal.throwIfAborted();
      const found = await find();
      if (found !== undefined) return found;
      const leftMs = deadlineMs - this.#clock.nowMs();
      if (leftMs <= 0) throw new EngineUnavailableError(message);
      await this.next(signal, leftMs);
    }
  }
}
