/**
 * The host's own routes, reported to the managers at registration and after changes, so that no
 * overlay subnet overlaps them. Its addresses are reported with them.
 */
import { Wakeup } from "../../../shared/async/wakeup.js";
import type { NetworkDescription } from "../../../shared/docker-api/node-spec.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { hostAddresses, hostRoutes } from "./core/host-routes.js";
import type { Kernel } from "./kernel.js";

/** A new link or a routing daemon changes many routes at once. */
const SETTLE_MS = 1_000;
/** Upper bound of a single wait; correctness does not depend on it. */
const WAIT_LIMIT_MS = 60_000;

export interface HostRoutesOptions {
  readonly kernel: Kernel;
  readonly clock: Clock;
  /** `--data-path-addr`: the address that other hosts send overlay traffic to. */
  readonly dataPath?: string;
}

export class HostRoutes {
  readonly #options: HostRoutesOptions;
  /** When a change that was not reported yet counts as settled. */
  #settledMs: number | undefined;
  readonly #wakeup = new Wakeup();

  constructor(options: HostRoutesOptions) {
    this.#options = options;
  }

  async describe(): Promise<NetworkDescription> {
    const { dataPath, kernel } = this.#options;
    return {
      Routes: [...hostRoutes(await kernel.routing())],
      Addresses: hostAddresses(await kernel.links()),
      ...(dataPath !== undefined && { DataPathAddr: dataPath }),
    };
  }

  /** The routes may have changed. */
  markChanged(): void {
    this.#settledMs ??= this.#options.clock.nowMs() + SETTLE_MS;
    this.#wakeup.wake();
  }

  /**
   * Resolves once the routes may have changed since the last call and have settled, or `signal`
   * aborts.
   */
  async waitForChange(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      const waitMs = (this.#settledMs ?? Number.POSITIVE_INFINITY) - clock.nowMs();
      if (waitMs <= 0) {
        this.#settledMs = undefined;
        return;
      }
      await this.#wakeup.waitAtMost(clock, Math.min(waitMs, WAIT_LIMIT_MS), signal);
    }
  }
}
