/**
 * Finds a manager that accepts a session, and fails over to another one. A manager that accepts
 * connections but does not respond may be overloaded, or may hang while another one already leads.
 * So after a short wait the next manager is tried in parallel, both before a session is established
 * and while the manager of the current one is silent. The first manager that welcomes the agent
 * wins; all other attempts are aborted.
 */
import { setMaxListeners } from "node:events";

import { childController } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import type { Timer } from "../../shared/ports/clock.js";
import {
  FirstResponseTimeoutError,
  ManagerTimeoutError,
  NodeRemovedError,
  PartitionedManagerError,
  UnreachableError,
} from "./agent-errors.js";
import { HostCheck, type HostCheckOptions } from "./host-check.js";
import type { ConnectionAttempt, ManagerSelector } from "./manager-selector.js";
import type { FailoverCallbacks, Responsiveness } from "./session.js";

/**
 * The time from the start of an attempt that reached no host to the next one, if there is no other
 * manager to try. It is shorter than the back-off: after a partition the kernel alone needs up to a
 * second to resolve the address again. In a large cluster the manager's queue may be full instead,
 * so it grows.
 */
const UNREACHABLE_RETRY_MS = 100;
/** A leader that is not overloaded has sent its welcome within this time. */
const NEXT_ATTEMPT_DELAY_MS = 500;
/**
 * An attempt without a welcome checks the host again at this interval. After a partition, the
 * kernel would take many seconds to retransmit on its connection.
 */
const RECHECK_MS = 3_000;
/** Each check of the host takes a place in the manager's queue, so a large cluster checks less often. */
const RECHECKS_IN_QUEUE = 10;
/** Delay between checks while no manager address is known: the configuration may change. */
const NO_MANAGER_DELAY_MS = 1_000;
/** After a session of this length the manager is not considered overloaded any more. */
const HEALTHY_SESSION_MS = 60_000;

/** Whether the manager had sent its welcome before the attempt ended. */
export type AttemptOutcome = "established" | "not-established";

export interface ManagerFailoverOptions extends HostCheckOptions {
  readonly selector: ManagerSelector;
  /**
   * Runs one session to its end.
   * @throws always: the reason of its end, or the signal's reason
   */
  readonly runSession: (
    attempt: ConnectionAttempt,
    callbacks: FailoverCallbacks,
    signal: AbortSignal,
  ) => Promise<never>;
  readonly onEstablished: (address: string) => void;
  /** The manager of the established session is silent; undefined: it responds again. */
  readonly onSilent: (address: string | undefined) => void;
  /** @throws to end the failover loop with this error */
  readonly onEnded: (address: string, cause: unknown, outcome: AttemptOutcome) => void;
}

interface OpenAttempt {
  readonly address: string;
  readonly controller: AbortController;
  readonly ended: Promise<void>;
}

export class ManagerFailover {
  readonly #options: ManagerFailoverOptions;
  readonly #attempts = new Map<string, OpenAttempt>();
  readonly #hostChecks = new Map<string, HostCheck>();
  #established: OpenAttempt | undefined;
  #responsiveness: Responsiveness = "responsive";
  readonly #wakeup = new Wakeup();
  /** Time spent on unreachable hosts; subtracted from the next delay. */
  #connectingMs = 0;
  /** Limits the next delay after an attempt that reached no host. */
  #nextDelayLimitMs = Infinity;
  /** The last manager that had responded and then became silent. */
  #lastSilent: string | undefined;
  #failure: { readonly cause: unknown } | undefined;

  constructor(options: ManagerFailoverOptions) {
    this.#options = options;
  }

  /** @throws the signal's reason once it is aborted, or the error of the callback for ended sessions. */
  async run(signal: AbortSignal): Promise<never> {
    // One listener per attempt; Node.js warns of a leak above ten.
    setMaxListeners(0, signal);
    try {
      for (;;) {
        signal.throwIfAborted();
        if (this.#failure !== undefined) throw this.#failure.cause;
        if (this.#isSearching) await this.#tryNext(signal);
        else await this.#untilChange(signal, this.#established?.ended);
      }
    } finally {
      for (const { controller } of this.#attempts.values()) controller.abort(signal.reason);
      await Promise.all([...this.#attempts.values()].map(({ ended }) => ended));
      for (const check of this.#hostChecks.values()) check.close();
    }
  }

  get #isSearching(): boolean {
    if (this.#established === undefined) return true;
    return this.#responsiveness === "silent" && !this.#options.selector.isSingleManager;
  }

  /** Added to the time between two checks of a host. */
  get #queueDelayMs(): number {
    return this.#options.selector.queueMs / RECHECKS_IN_QUEUE;
  }

  async #tryNext(signal: AbortSignal): Promise<void> {
    const attempt = this.#options.selector.next();
    const delayMs = attempt?.delayMs ?? NO_MANAGER_DELAY_MS;
    const remainingMs = Math.min(delayMs - this.#connectingMs, this.#nextDelayLimitMs);
    this.#nextDelayLimitMs = Infinity;
    await this.#sleep(Math.max(0, remainingMs), signal);
    this.#connectingMs = Math.max(0, this.#connectingMs - delayMs);
    if (attempt === undefined || !this.#isSearching) return;
    // An attempt at this address is still in progress.
    if (this.#attempts.has(attempt.address)) return;
    const { ended } = this.#start(attempt, signal);
    // An overloaded single manager is not tried at another of its addresses at the same time.
    if (this.#options.selector.isSingleManager) await this.#untilChange(signal, ended);
    else await this.#sleep(NEXT_ATTEMPT_DELAY_MS + this.#options.selector.spreadMs, signal, ended);
  }

  #start(attempt: ConnectionAttempt, signal: AbortSignal): OpenAttempt {
    const { address } = attempt;
    const controller = childController(signal);
    const { clock } = this.#options;
    const scheduleRecheck = (): Timer =>
      clock.after(RECHECK_MS + this.#queueDelayMs, () => {
        if (this.#established === openAttempt) return;
        void this.#endIfPartitioned(openAttempt);
        recheck = scheduleRecheck();
      });
    let recheck = scheduleRecheck();
    const ended: Promise<void> = this.#runAttempt(attempt, controller.signal).finally(() => {
      recheck.cancel();
      controller[Symbol.dispose]();
      this.#attempts.delete(address);
      if (this.#established?.address === address) this.#established = undefined;
    });
    const openAttempt: OpenAttempt = { address, controller, ended };
    this.#attempts.set(address, openAttempt);
    return openAttempt;
  }

  async #runAttempt(attempt: ConnectionAttempt, signal: AbortSignal): Promise<void> {
    const { clock, runSession, selector } = this.#options;
    const { address } = attempt;
    const startedMs = clock.nowMs();
    let outcome: AttemptOutcome = "not-established";
    try {
      // A welcome may take long, so a session is opened only after the host has accepted a connection.
      await this.#checkReachable(address, signal);
      const timeoutFactor =
        this.#lastSilent === address ? selector.extendTimeout() : attempt.timeoutFactor;
      if (this.#lastSilent === address) this.#lastSilent = undefined;
      const callbacks: FailoverCallbacks = {
        onEstablished: () => {
          outcome = "established";
          this.#sessionEstablished(address);
        },
        onClusterSize: (nodes) => selector.setClusterSize(nodes),
        onResponsiveness: (responsiveness) => this.#responsivenessChanged(address, responsiveness),
      };
      await runSession({ ...attempt, timeoutFactor }, callbacks, signal);
    } catch (cause) {
      if (signal.aborted && !(cause instanceof PartitionedManagerError)) return;
      this.#adjustTimeouts(address, cause, clock.nowMs() - startedMs);
      this.#sessionEnded(address, cause, outcome);
    }
  }

  #sessionEstablished(address: string): void {
    const { onEstablished, selector } = this.#options;
    selector.connected(address);
    this.#lastSilent = undefined;
    this.#connectingMs = 0;
    this.#established = this.#attempts.get(address);
    this.#responsiveness = "responsive";
    this.#abortOthers(address);
    onEstablished(address);
    this.#wakeup.wake();
  }

  #responsivenessChanged(address: string, responsiveness: Responsiveness): void {
    const { selector } = this.#options;
    if (this.#established?.address !== address) return;
    this.#responsiveness = responsiveness;
    this.#options.onSilent(responsiveness === "silent" ? address : undefined);
    if (responsiveness === "silent") {
      selector.disconnected();
      void this.#endIfPartitioned(this.#established);
    } else selector.connected(address);
    if (responsiveness === "responsive") this.#abortOthers(address);
    this.#wakeup.wake();
  }

  /**
   * Ends the session if the manager's host accepts no connections; an overloaded manager keeps it.
   */
  async #endIfPartitioned({ address, controller }: OpenAttempt): Promise<void> {
    try {
      await this.#checkReachable(address, controller.signal);
    } catch {
      const isSilent = this.#established?.address !== address || this.#responsiveness === "silent";
      if (isSilent)
        controller.abort(
          new PartitionedManagerError(`${address} is silent and accepts no connection`),
        );
    }
  }

  #abortOthers(address: string): void {
    for (const { address: other, controller } of this.#attempts.values()) {
      if (other !== address)
        controller.abort(new Error(`the session with ${address} is established`));
    }
  }

  /** Adjusts the timeouts to the reason of a session's end. */
  #adjustTimeouts(address: string, cause: unknown, lastedMs: number): void {
    const { selector } = this.#options;
    if (lastedMs >= HEALTHY_SESSION_MS) selector.resetTimeout();
    if (cause instanceof ManagerTimeoutError) this.#lastSilent = address;
    if (cause instanceof FirstResponseTimeoutError) selector.timedOut(address);
    if (!(cause instanceof UnreachableError)) return;
    this.#connectingMs += lastedMs;
    if (selector.isSingleManager)
      this.#nextDelayLimitMs = UNREACHABLE_RETRY_MS + this.#queueDelayMs - lastedMs;
    // The network was partitioned; the manager was not overloaded.
    if (this.#lastSilent === address) this.#lastSilent = undefined;
  }

  #sessionEnded(address: string, cause: unknown, outcome: AttemptOutcome): void {
    try {
      if (cause instanceof NodeRemovedError) throw cause;
      if (outcome === "established") this.#options.selector.disconnected();
      this.#options.onEnded(address, cause, outcome);
    } catch (failure) {
      this.#failure = { cause: failure };
      this.#wakeup.wake();
    }
  }

  #checkReachable(address: string, signal: AbortSignal): Promise<void> {
    const check = this.#hostChecks.get(address) ?? new HostCheck(address, this.#options);
    this.#hostChecks.set(address, check);
    return check.run(signal);
  }

  /** Sleeps until the delay has passed, `attempt` has ended, or a session's state has changed. */
  async #sleep(delayMs: number, signal: AbortSignal, attempt?: Promise<void>): Promise<void> {
    using sleep = childController(signal);
    const changed = this.#wakeup.waitAtMost(this.#options.clock, delayMs, sleep.signal);
    await Promise.race(attempt === undefined ? [changed] : [changed, attempt]);
    sleep.abort();
    signal.throwIfAborted();
  }

  /**
   * Waits until `attempt` has ended, or a manager sends its welcome, becomes silent or responds
   * again.
   */
  async #untilChange(signal: AbortSignal, attempt: Promise<void> | undefined): Promise<void> {
    using wait = childController(signal);
    await Promise.race([attempt, this.#wakeup.wait(wait.signal)]);
    wait.abort();
  }
}
