/** The system clock: monotonic time for decisions, wall clock for display. */

import type { Clock } from "./clock.js";
import { sleepOn } from "./sleep-on.js";

/** Node fires a longer timer after one millisecond. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  sleep: (delayMs, signal) => sleepOn(systemClock, delayMs, signal),
  after(delayMs, callback) {
    let timer: NodeJS.Timeout;
    const wait = (leftMs: number): void => {
      timer =
        leftMs > MAX_TIMER_MS
          ? setTimeout(() => wait(leftMs - MAX_TIMER_MS), MAX_TIMER_MS)
          : setTimeout(callback, leftMs);
    };
    wait(delayMs);
    return {
      cancel: () => {
        clearTimeout(timer);
      },
    };
  },
};
