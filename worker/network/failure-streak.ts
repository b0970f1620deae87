/** Decides when repeated work on the network has failed for so long that the node reports a fault. */
import type { NetworkFault } from "../../shared/docker-api/node-spec.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { missingAddressFault, refusedStateFault } from "./core/network-faults.js";
import { MissingAddressError } from "./overlay/overlay-reconciler.js";

/**
 * A fault needs this many failures over this time. Neither a race with the engine nor one program
 * that times out on a busy host reaches both limits.
 */
const FAULT_AFTER = { failures: 3, ms: 10_000 };

export interface FailureStreakOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onFaultChanged: () => void;
}

export class FailureStreak {
  readonly #options: FailureStreakOptions;
  #failures = 0;
  #firstFailureMs = 0;
  #fault: NetworkFault | undefined;

  constructor(options: FailureStreakOptions) {
    this.#options = options;
  }

  get fault(): NetworkFault | undefined {
    return this.#fault;
  }

  /** Awaits one run of the work, and passes its failure on. */
  async judge(run: Promise<void>): Promise<void> {
    try {
      await run;
    } catch (cause) {
      if (cause instanceof Error) this.#failed(cause);
      throw cause;
    }
    this.#failures = 0;
    if (this.#fault === undefined) return;
    this.#fault = undefined;
    this.#options.logger.info({}, "the network of this host works again");
    this.#options.onFaultChanged();
  }

  #failed(cause: Error): void {
    const { clock, logger, onFaultChanged } = this.#options;
    if (this.#failures === 0) this.#firstFailureMs = clock.nowMs();
    this.#failures += 1;
    const failingMs = clock.nowMs() - this.#firstFailureMs;
    if (this.#failures < FAULT_AFTER.failures || failingMs < FAULT_AFTER.ms) return;
    const fault =
      cause instanceof MissingAddressError
        ? missingAddressFault(cause.address)
        : refusedStateFault(cause.message);
    // The text of an error may differ in each run, and each new description is a write.
    if (fault.Remedy === this.#fault?.Remedy) return;
    this.#fault = fault;
    logger.warn({ reason: cause.message }, "the network of this host does not work");
    onFaultChanged();
  }
}
