/** Repeats an operation until it succeeds, with exponential back-off and jitter. */
import { type BackOff, backOffMs } from "../core/back-off.js";
import type { Clock } from "../ports/clock.js";
import type { Random } from "../ports/random.js";

/** The back-off is the upper limit of each delay. */
export interface RetryOptions extends BackOff {
  readonly clock: Clock;
  /** The source of the jitter: many hosts retry after the same failure. */
  readonly random: Random;
  /** Called after each failure, before the delay. Throws to give up. */
  readonly onFailure: (cause: unknown, failure: Failure) => void;
  /** Waits until the next attempt; may end early. Default: the clock's `sleep`. */
  readonly wait?: (delayMs: number, signal: AbortSignal) => Promise<void>;
}

export interface Failure {
  /** Failures since the call, including this one. */
  readonly count: number;
  /** The delay is between half of the current upper limit and the limit. */
  readonly delayMs: number;
}

/** @throws the signal's reason once it is aborted, or what `onFailure` throws */
export async function retry<Result>(
  act: () => Promise<Result>,
  options: RetryOptions,
  signal: AbortSignal,
): Promise<Result> {
  const { clock, random, onFailure } = options;
  const wait = options.wait ?? ((delayMs, until) => clock.sleep(delayMs, until));
  for (let count = 1; ; count++) {
    signal.throwIfAborted();
    try {
      return await act();
    } catch (cause) {
      signal.throwIfAborted();
      const halfMs = Math.ceil(backOffMs(options, count) / 2);
      const delayMs = halfMs + random.below(halfMs);
      onFailure(cause, { count, delayMs });
      await wait(delayMs, signal);
    }
  }
}
