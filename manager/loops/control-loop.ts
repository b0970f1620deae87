/**
 * The keyed work queue of every reconciler. An event only enqueues a key; the reconciler then reads
 * everything about that key. A key enqueued twice is reconciled once, a missed event costs time and
 * not correctness, and failures are retried with exponential backoff. One key is never reconciled
 * concurrently.
 */
import { onAbort, pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { backOffMs } from "../../shared/core/back-off.js";
import type { Clock, Timer } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";

export interface ControlLoopOptions<Key extends string> {
  readonly name: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Number of keys reconciled concurrently; default 1. */
  readonly concurrency?: number;
  /** Must be idempotent: running it again without a change does nothing. */
  readonly reconcile: (key: Key, signal: AbortSignal) => Promise<void>;
}

/**
 * The delays between retries. A lasting fault must not flood the log, but its end must be noticed
 * soon.
 */
const RETRY = { firstMs: 50, limitMs: 5_000 };

/**
 * A reconciler without changes never waits for anything, so a thousand of them in a row would block
 * the event loop. After so much work, other events get their turn.
 */
const WORK_PER_TURN_MS = 20;

export class ControlLoop<Key extends string> {
  readonly #options: ControlLoopOptions<Key>;
  readonly #ready = new Set<Key>();
  readonly #later = new Map<Key, { readonly dueMs: number; readonly timer: Timer }>();
  readonly #failures = new Map<Key, number>();
  readonly #active = new Set<Key>();
  readonly #wakeup = new Wakeup();
  /** How long the reconcilers have blocked the event loop since the last pause. */
  #workedMs = 0;
  #pause: Promise<void> | undefined;

  constructor(options: ControlLoopOptions<Key>) {
    this.#options = options;
  }

  enqueue(key: Key): void {
    this.#ready.add(key);
    this.#wakeup.wakeOne();
  }

  /** Enqueues `key` after `delayMs`; the earlier of two delays for one key counts. */
  enqueueAfter(key: Key, delayMs: number): void {
    const dueMs = this.#options.clock.nowMs() + delayMs;
    const waiting = this.#later.get(key);
    if (waiting !== undefined && waiting.dueMs <= dueMs) return;
    waiting?.timer.cancel();
    const timer = this.#options.clock.after(delayMs, () => {
      this.#later.delete(key);
      this.enqueue(key);
    });
    this.#later.set(key, { dueMs, timer });
  }

  /** Keys waiting to be reconciled now. */
  get depth(): number {
    return this.#ready.size;
  }

  /** Runs until aborted, then resolves: no reconciler of this loop is active after that. */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    // One listener for all workers costs less than one for each wait.
    const unlisten = onAbort(signal, () => this.#wakeup.wake());
    const { concurrency = 1 } = this.#options;
    try {
      await Promise.all(Array.from({ length: concurrency }, () => this.#work(signal)));
    } finally {
      unlisten();
      for (const { timer } of this.#later.values()) timer.cancel();
      this.#later.clear();
    }
  }

  async #work(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#workedMs >= WORK_PER_TURN_MS) {
        await (this.#pause ??= this.#pauseAll(signal));
        continue;
      }
      const key = this.#takeNext();
      if (key === undefined) {
        await this.#wakeup.wait();
        continue;
      }
      this.#active.add(key);
      const beganMs = this.#options.clock.nowMs();
      const reconciled = this.#reconcile(key, signal);
      this.#workedMs += this.#options.clock.nowMs() - beganMs;
      await reconciled;
      this.#active.delete(key);
      // Enqueued again in the meantime: another worker may take it now.
      if (this.#ready.has(key)) this.#wakeup.wakeOne();
    }
  }

  async #pauseAll(signal: AbortSignal): Promise<void> {
    await pause(this.#options.clock, 0, signal);
    this.#workedMs = 0;
    this.#pause = undefined;
  }

  #takeNext(): Key | undefined {
    for (const key of this.#ready) {
      if (this.#active.has(key)) continue;
      this.#ready.delete(key);
      return key;
    }
    return undefined;
  }

  async #reconcile(key: Key, signal: AbortSignal): Promise<void> {
    try {
      await this.#options.reconcile(key, signal);
      this.#failures.delete(key);
    } catch (error) {
      if (signal.aborted) return;
      const failures = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, failures);
      const delayMs = backOffMs(RETRY, failures);
      this.#options.logger.warn(
        { loop: this.#options.name, key, error, failures, delayMs },
        "reconcile failed; retrying",
      );
      this.enqueueAfter(key, delayMs);
    }
  }
}
