/**
 * The runner of all loops. It watches the store for them, runs and times their passes, repeats a failed
 * pass with exponential back-off, and leaves no watch or timer behind when the term ends.
 */
import { runConcurrently } from "../../../shared/async/run-concurrently.js";
import { onAbort, pause } from "../../../shared/async/signals.js";
import { backOffMs } from "../../../shared/core/back-off.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { KeyedLoop, LeaderLoop, Loop, RunnerContext } from "./loop.js";
import { WorkQueue } from "./work-queue.js";

/**
 * The delays between retries. A lasting fault must not flood the log, but its end must be noticed
 * soon.
 */
const RETRY = { firstMs: 50, limitMs: 5_000 };

/**
 * A pass without changes never waits for anything, so a thousand of them in a row would block the
 * event loop. After so much work, other events get their turn.
 */
const WORK_PER_TURN_MS = 20;

/**
 * Starts the loops in their order, and resolves once the term has ended and no pass is active.
 * @throws a loop has failed outside a pass, which is a bug. All other loops have ended by then.
 */
export function runLoops(
  loops: readonly LeaderLoop[],
  context: RunnerContext,
  term: AbortSignal,
): Promise<void> {
  const run = (loop: LeaderLoop, signal: AbortSignal): Promise<void> =>
    runLoop(loop, context, signal).catch((cause: unknown) => {
      if (!term.aborted) throw new Error(`the ${loop.name} failed`, { cause });
    });
  return runConcurrently(
    term,
    loops.map((loop) => (signal) => run(loop, signal)),
  );
}

function runLoop(loop: LeaderLoop, context: RunnerContext, signal: AbortSignal): Promise<void> {
  if ("run" in loop) return loop.run({ signal });
  const keyed = "queue" in loop ? loop : withOneKey(loop, context.clock);
  return new ControlLoop(keyed, context).run(signal);
}

function withOneKey(loop: Loop, clock: Clock): KeyedLoop<"all"> {
  const { name, periodMs } = loop;
  const queue = new WorkQueue<"all">(clock);
  const repeat = (): void => queue.enqueue("all");
  const repeatAfter = (delayMs: number): void => queue.enqueueAfter("all", delayMs);
  const observe = (events: readonly StoreEvent[]): void => {
    if (events.some((event) => loop.wakesOn?.(event))) repeat();
  };
  return {
    name,
    queue,
    start() {
      if (periodMs === undefined) repeat();
      else repeatAfter(periodMs);
    },
    ...(loop.wakesOn && { observe }),
    pass(_key, signal) {
      if (periodMs !== undefined) repeatAfter(periodMs);
      return loop.pass({ signal, repeat, repeatAfter });
    },
  };
}

class ControlLoop {
  readonly #loop: KeyedLoop;
  readonly #context: RunnerContext;
  readonly #durations: { observe(seconds: number): void } | undefined;
  readonly #failures = new Map<string, number>();
  /** How long the passes have blocked the event loop since the last pause. */
  #workedMs = 0;
  #pause: Promise<void> | undefined;

  constructor(loop: KeyedLoop, context: RunnerContext) {
    this.#loop = loop;
    this.#context = context;
    this.#durations = context.measurements?.loopPasses.labels({ loop: loop.name });
  }

  async run(signal: AbortSignal): Promise<void> {
    const loop = this.#loop;
    const { concurrency = 1, queue } = loop;
    const watch = loop.observe && this.#context.store.watch(({ events }) => loop.observe?.(events));
    // One listener for all workers costs less than one for each wait.
    const unlisten = onAbort(signal, () => queue.endWaits());
    try {
      loop.start?.();
      await Promise.all(Array.from({ length: concurrency }, () => this.#work(signal)));
    } finally {
      unlisten();
      watch?.close();
      queue.cancelTimers();
      await loop.stop?.();
    }
  }

  async #work(signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const { queue } = this.#loop;
    while (!signal.aborted) {
      if (this.#workedMs >= WORK_PER_TURN_MS) {
        await (this.#pause ??= this.#pauseAll(signal));
        continue;
      }
      const key = queue.take();
      if (key === undefined) {
        await queue.wait();
        continue;
      }
      const beganMs = clock.nowMs();
      const passed = this.#pass(key, signal);
      this.#workedMs += clock.nowMs() - beganMs;
      await passed;
      this.#durations?.observe((clock.nowMs() - beganMs) / SECOND_MS);
      queue.release(key);
    }
  }

  async #pauseAll(signal: AbortSignal): Promise<void> {
    await pause(this.#context.clock, 0, signal);
    this.#workedMs = 0;
    this.#pause = undefined;
  }

  async #pass(key: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#loop.pass(key, signal);
      this.#failures.delete(key);
    } catch (error) {
      if (signal.aborted) return;
      const failures = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, failures);
      const delayMs = backOffMs(RETRY, failures);
      this.#context.logger.warn(
        { loop: this.#loop.name, key, error, failures, delayMs },
        "reconcile failed; retrying",
      );
      this.#loop.queue.enqueueAfter(key, delayMs);
    }
  }
}
