/** Logs and counts the failures of the network's loop. */
import { backOffMs } from "../../shared/core/back-off.js";
import { isBug } from "../../shared/errors/bugs.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import { FailureStreak, type FailureStreakOptions } from "./failure-streak.js";

const RETRY = { firstMs: 200, limitMs: 5_000 };

export interface PassFailuresOptions extends FailureStreakOptions {
  readonly measurements?: Measurements;
}

export class PassFailures {
  /** This covers the part of a pass without which no task starts. */
  readonly ofPasses: FailureStreak;
  /** This covers the checks of the host for drift. While they fail, tasks still start, but nothing is repaired. */
  readonly ofChecks: FailureStreak;
  readonly #options: PassFailuresOptions;
  #failedSteps = 0;

  constructor(options: PassFailuresOptions) {
    this.#options = options;
    this.ofPasses = new FailureStreak(options);
    this.ofChecks = new FailureStreak(options);
  }

  /** Runs any step of the loop. @returns the delay before the next attempt, if it has failed */
  async attempt(step: () => Promise<void>): Promise<number | undefined> {
    try {
      await step();
      this.#failedSteps = 0;
      return undefined;
    } catch (cause) {
      // A full disk or a refused change may be temporary, and must not stop the tasks.
      if (!(cause instanceof Error)) throw cause;
      this.#options.measurements?.networkFailures.inc();
      const isNew = this.#failedSteps === 0 && this.ofChecks.fault === undefined;
      this.#options.logger[isNew ? "warn" : "debug"](
        { reason: cause.message, ...(isBug(cause) && { error: cause }) },
        "failed to apply the network state",
      );
      return backOffMs(RETRY, ++this.#failedSteps);
    }
  }
}
