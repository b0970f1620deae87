/**
 * Lets loops sleep until something has happened, like a condition variable. A wake-up that finds no
 * waiter is lost, so a loop checks its condition before it waits, with no `await` in between.
 */
import type { Clock } from "../ports/clock.js";
import { onAbort } from "./signals.js";

export class Wakeup {
  readonly #waiters = new Set<() => void>();

  /** Ends all current waits. */
  wake(): void {
    for (const waiter of this.#waiters) waiter();
  }

  /** Ends the oldest wait, if there is one. */
  wakeOne(): void {
    const [oldest] = this.#waiters;
    oldest?.();
  }

  /** Resolves at the next wake-up, or when `signal` aborts. */
  wait(signal?: AbortSignal): Promise<void> {
    return this.#wait(signal);
  }

  /** Resolves at the next wake-up, after `limitMs`, or when `signal` aborts. */
  waitAtMost(clock: Clock, limitMs: number, signal?: AbortSignal): Promise<void> {
    return this.#wait(signal, { clock, limitMs });
  }

  #wait(signal?: AbortSignal, limit?: { clock: Clock; limitMs: number }): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const waiter = (): void => {
        this.#waiters.delete(waiter);
        timer?.cancel();
        unlisten();
        resolve();
      };
      const timer = limit?.clock.after(Math.max(0, limit.limitMs), waiter);
      const unlisten = onAbort(signal, waiter);
      this.#waiters.add(waiter);
    });
  }
}
