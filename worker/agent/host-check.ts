/**
 * Checks whether a manager's host accepts connections. The kernel retransmits a SYN only after 1, 3,
 * 7 … seconds, but an agent should reconnect within a second of its manager's return, so a check fails
 * early. One connection stays open beyond that: only if it is accepted late does the timeout grow,
 * which it therefore does on a slow link and not during a partition.
 */
import { GrowingTimeout } from "../../shared/async/growing-timeout.js";
import { childController } from "../../shared/async/signals.js";
import type { Clock } from "../../shared/ports/clock.js";
import { UnreachableError } from "./agent-errors.js";

/**
 * The timeout allows one round trip: at first within a continent, at most over a congested
 * satellite link.
 */
const CONNECT_TIMEOUT = { firstMs: 400, limitMs: 3_200 };

export interface HostCheckOptions {
  readonly clock: Clock;
  /** @throws if the host accepts no connection, or the signal's reason */
  readonly checkReachable: (address: string, signal: AbortSignal) => Promise<unknown>;
}

export class HostCheck {
  readonly #address: string;
  readonly #options: HostCheckOptions;
  readonly #timeout = new GrowingTimeout(CONNECT_TIMEOUT);
  /** Ends the connection that has outlasted its check. */
  #endLate: (() => void) | undefined;

  constructor(address: string, options: HostCheckOptions) {
    this.#address = address;
    this.#options = options;
  }

  /** @throws UnreachableError, the error of the connection, or the signal's reason */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, checkReachable } = this.#options;
    signal.throwIfAborted();
    const startedMs = clock.nowMs();
    const timeoutMs = this.#timeout.ms;
    using connection = childController(signal);
    const accepted = checkReachable(this.#address, connection.signal);
    let timeOut: () => void;
    // Two timers of half the length: after a stall of this process, a connection accepted meanwhile
    // is processed before the second one fires.
    let timer = clock.after(timeoutMs / 2, () => {
      timer = clock.after(timeoutMs / 2, timeOut);
    });
    try {
      await new Promise((resolve, reject) => {
        accepted.then(resolve, reject);
        timeOut = () => {
          this.#awaitLate(accepted, connection);
          const message = `${this.#address} accepted no connection within ${timeoutMs} ms`;
          reject(new UnreachableError(message));
        };
      });
      this.close();
      this.#timeout.succeeded(clock.nowMs() - startedMs);
    } finally {
      timer.cancel();
    }
  }

  close(): void {
    this.#endLate?.();
  }

  #awaitLate(accepted: Promise<unknown>, connection: AbortController): void {
    if (this.#endLate !== undefined) {
      connection.abort();
      return;
    }
    const end = (): void => connection.abort();
    const timer = this.#options.clock.after(CONNECT_TIMEOUT.limitMs, end);
    this.#endLate = end;
    void accepted
      .then(
        () => this.#timeout.grow(),
        () => undefined,
      )
      .finally(() => {
        timer.cancel();
        this.#endLate = undefined;
      });
  }
}
