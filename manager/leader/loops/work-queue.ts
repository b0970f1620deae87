/**
 * The keys of a loop that wait for a pass. A key that is enqueued twice gets one pass, and one key is
 * never in two passes at once. Loops only enqueue; the other methods are for the runner.
 */
import { Wakeup } from "../../../shared/async/wakeup.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";

export class WorkQueue<Key extends string> {
  readonly #clock: Clock;
  readonly #ready = new Set<Key>();
  readonly #later = new Map<Key, { readonly dueMs: number; readonly timer: Timer }>();
  readonly #active = new Set<Key>();
  readonly #wakeup = new Wakeup();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  enqueue(key: Key): void {
    this.#ready.add(key);
    this.#wakeup.wakeOne();
  }

  /** Enqueues `key` after `delayMs`; the earlier of two delays for one key counts. */
  enqueueAfter(key: Key, delayMs: number): void {
    const dueMs = this.#clock.nowMs() + delayMs;
    const waiting = this.#later.get(key);
    if (waiting !== undefined && waiting.dueMs <= dueMs) return;
    waiting?.timer.cancel();
    const timer = this.#clock.after(delayMs, () => {
      this.#later.delete(key);
      this.enqueue(key);
    });
    this.#later.set(key, { dueMs, timer });
  }

  /** Returns the oldest key that is in no pass. It is not returned again before `release`. */
  take(): Key | undefined {
    for (const key of this.#ready) {
      if (this.#active.has(key)) continue;
      this.#ready.delete(key);
      this.#active.add(key);
      return key;
    }
    return undefined;
  }

  release(key: Key): void {
    this.#active.delete(key);
    // The key was enqueued again during its pass, so another worker may take it now.
    if (this.#ready.has(key)) this.#wakeup.wakeOne();
  }

  /** Resolves when there may be a key to take, or at `endWaits`. */
  wait(): Promise<void> {
    return this.#wakeup.wait();
  }

  endWaits(): void {
    this.#wakeup.wake();
  }

  cancelTimers(): void {
    for (const { timer } of this.#later.values()) timer.cancel();
    this.#later.clear();
  }
}
