/** Logs the failures of the network's loop, and decides when they are a fault that the node reports. */
import { backOffMs } from "../../shared/core/back-off.js";
import type { NetworkFault } from "../../shared/docker-api/node-spec.js";
import { isBug } from "../../shared/errors/bugs.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { missingAddressFault, refusedStateFault } from "./core/network-faults.js";
import { MissingAddressError } from "./overlay/overlay-reconciler.js";

const RETRY = { firstMs: 200, limitMs: 5_000 };
/** Neither a race with the engine nor one program that times out on a busy host reaches both. */
const FAULT_AFTER = { passes: 3, ms: 10_000 };

export interface PassFailuresOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly measurements?: Measurements;
  readonly onFaultChanged: () => void;
}

export class PassFailures {
  readonly #options: PassFailuresOptions;
  #failedSteps = 0;
  #failedPasses = 0;
  #firstFailedPassMs = 0;
  #fault: NetworkFault | undefined;

  constructor(options: PassFailuresOptions) {
    this.#options = options;
  }

  get fault(): NetworkFault | undefined {
    return this.#fault;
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
      this.#options.logger[this.#failedSteps === 0 ? "warn" : "debug"](
        { reason: cause.message, ...(isBug(cause) && { error: cause }) },
        "failed to apply the network state",
      );
      return backOffMs(RETRY, ++this.#failedSteps);
    }
  }

  /** Awaits the part of a pass without which no task starts. Only its failures are a fault. */
  async judge(pass: Promise<void>): Promise<void> {
    try {
      await pass;
    } catch (cause) {
      if (cause instanceof Error) this.#passFailed(cause);
      throw cause;
    }
    this.#failedPasses = 0;
    if (this.#fault === undefined) return;
    this.#fault = undefined;
    this.#options.logger.info({}, "the network of this host works again");
    this.#options.onFaultChanged();
  }

  #passFailed(cause: Error): void {
    const { clock, logger, onFaultChanged } = this.#options;
    if (this.#failedPasses === 0) this.#firstFailedPassMs = clock.nowMs();
    this.#failedPasses += 1;
    const failingMs = clock.nowMs() - this.#firstFailedPassMs;
    if (this.#failedPasses < FAULT_AFTER.passes || failingMs < FAULT_AFTER.ms) return;
    const fault =
      cause instanceof MissingAddressError
        ? missingAddressFault(cause.address)
        : refusedStateFault(cause.message);
    // The text of an error may differ in each pass, and each new description is a write.
    if (fault.Remedy === this.#fault?.Remedy) return;
    this.#fault = fault;
    logger.warn({ reason: cause.message }, "the network of this host does not work");
    onFaultChanged();
  }
}
