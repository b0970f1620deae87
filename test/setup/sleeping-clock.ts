/** A clock for programs that wait: time only passes in `sleep`, which returns at once. */
import { ManualClock } from "../../shared/ports/manual-clock.js";

export class SleepingClock extends ManualClock {
  readonly #onSleep: (nowMs: number) => Promise<void>;
  #interlude: (() => Promise<void>) | undefined;

  /** @param onSleep called at the end of each sleep */
  constructor(onSleep: (nowMs: number) => Promise<void> = () => Promise.resolve()) {
    super();
    this.#onSleep = onSleep;
  }

  /** Suspends the next sleeper, such as a command that follows an operation, until the work has ended. */
  duringNextSleep<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#interlude = () => work().then(resolve, reject);
    });
  }

  override async sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    const interlude = this.#interlude;
    this.#interlude = undefined;
    if (interlude !== undefined) await interlude();
    await Promise.all([super.sleep(delayMs, signal), this.advance(delayMs)]);
    await this.#onSleep(this.nowMs());
  }
}
