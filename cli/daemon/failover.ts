/**
 * Repeats the requests of a command during an election, while a daemon restarts, and after the loss of
 * a manager. No command has a loop of its own for that. All attempts of a write have one request id,
 * by which the managers apply it once.
 */
import type { ApiRoute } from "../../shared/api-routes.js";
import { abortable } from "../../shared/async/signals.js";
import { type BackOff, backOffMs } from "../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { ClusterError, OutcomeUnknownError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { DaemonResponseError, DaemonUnreachableError, SshError, TlsError } from "../errors.js";
import type { Link } from "./endpoint.js";
import { REPEATABLE_WRITES } from "./repeatable-writes.js";

/** This outlasts the election of a large cluster, and the 45 s in which a login through a lost jump host ends. */
const FAILOVER_LIMIT_MS = MINUTE_MS;
/**
 * A daemon that is locked or is not a manager usually stays so. Only a command that polls it waits,
 * and only this long.
 */
const ROLE_LIMIT_MS = 10 * SECOND_MS;
/** A shorter wait needs no explanation. */
const SILENT_WAIT_MS = SECOND_MS;
const BACK_OFF = { firstMs: 100, limitMs: 1_000 };
/** An attempt may need a login, and `ufw limit` refuses the sixth in 30 s. */
const LOGIN_BACK_OFF = { firstMs: 2_000, limitMs: 16_000 };
/** A cluster of five managers can lose two. */
const TRANSFERS_MAX = 3;

/**
 * This read is not repeated. If the manager was lost, a command's output may be incomplete, and its
 * exit status must not suggest otherwise.
 */
const EXEC_STATUS: ApiRoute = "GET /exec/:id/json";

/** A daemon answers these routes also while the cluster has no leader. */
const NEEDS_NO_LEADER = /\/(_ping|version|info|raft|explain)$/;

/** These routes need only the managers. Other routes are also unavailable while some node is down. */
const NEEDS_ONLY_MANAGERS = [
  /^\w+ \/(services|tasks|nodes|secrets|configs)(?!.*\/logs$)/,
  /^\w+ \/skep\/v1\/(services|stacks|routes|operations|volume-operations)/,
  /^GET (\/swarm|\/skep\/v1\/backups)$/,
];

export interface WaitNotice {
  begin(reason: string): void;
  end(): void;
}

export interface RetryPolicy {
  /**
   * `never`: for callers that show or measure an outage.
   * `after-answer`: a cluster that has not answered during this command is reported at once.
   * `always`: the first request waits for a leader too, and a request to a node waits for that node.
   */
  readonly waits: "never" | "after-answer" | "always";
  readonly notice?: WaitNotice;
}

export const NO_RETRY: RetryPolicy = { waits: "never" };

/** The header that all attempts of one request share. */
export function newRequestId(): Record<string, string> {
  return { "x-skep-request-id": crypto.randomUUID() };
}

interface FailoverOptions {
  readonly clock: Clock;
  readonly link?: Link | undefined;
  /** The caller has already reached the managers, and each of its attempts asks all of them. */
  readonly asksAllManagers?: boolean;
}

export class Failover {
  readonly #link: Link | undefined;
  readonly #clock: Clock;
  readonly #asksAllManagers: boolean;
  readonly #answeredRoutes = new Set<ApiRoute>();
  #hasSeenDaemon = false;
  #hasSeenLeader = false;
  /** A command with many requests waits for the limit only once. */
  #hasGivenUp = false;

  constructor({ asksAllManagers = false, clock, link }: FailoverOptions) {
    this.#link = link;
    this.#clock = clock;
    this.#asksAllManagers = asksAllManagers;
  }

  /** @throws the error of the last attempt; OutcomeUnknownError if a write may have been applied */
  async request<T>(
    route: ApiRoute,
    send: () => Promise<T>,
    { notice, signal, waits }: RetryPolicy & { readonly signal: AbortSignal },
  ): Promise<T> {
    if (waits === "never") return await send();
    const isRead = route.startsWith("GET ") || route.endsWith("/plan");
    const isRepeatable = (isRead && route !== EXEC_STATUS) || REPEATABLE_WRITES.has(route);
    using wait = new Wait(this.#clock, this.#link ? LOGIN_BACK_OFF : BACK_OFF, notice);
    let isUnknown = false;
    for (;;) {
      let isSent = false;
      try {
        if (this.#link) await abortable(this.#link.ready(), signal);
        isSent = true;
        const answer = await send();
        this.#noteAnswer(route);
        return answer;
      } catch (error) {
        if (signal.aborted || !(error instanceof ClusterError)) throw error;
        if (error instanceof DaemonResponseError) this.#noteRefusal(error);
        if (error.code !== "unavailable") throw error;
        isUnknown ||= isSent && !isRead && this.#hasReachedDaemon && leavesOutcomeOpen(error);
        this.#hasGivenUp ||= wait.waitedMs >= FAILOVER_LIMIT_MS;
        const isWorthWaiting = this.#isWorthWaiting(error, { route, wait, waits });
        if ((isSent && !isRepeatable) || this.#hasGivenUp || !isWorthWaiting)
          throw isUnknown ? asUnknown(error) : error;
        await wait.pause(error, signal);
      }
    }
  }

  /**
   * Runs work that consists of several requests, and begins it again if it fails together with its
   * manager.
   * @param findManager runs before each repetition, because relayed requests take any idle
   * connection
   */
  async transfer<T>(work: () => Promise<T>, findManager: () => Promise<unknown>): Promise<T> {
    const link = this.#link;
    if (link === undefined) return await work();
    for (let count = 1; ; count++) {
      const { failures } = link;
      try {
        return await work();
      } catch (error) {
        const isLoss = error instanceof ClusterError && link.failures > failures;
        if (!isLoss || this.#hasGivenUp || count === TRANSFERS_MAX) throw error;
      }
      await findManager();
    }
  }

  /** Requests that are still under way at the end of the command are not repeated. */
  close(): void {
    this.#hasGivenUp = true;
  }

  get #hasReachedDaemon(): boolean {
    return this.#hasSeenDaemon || this.#asksAllManagers || this.#link?.reached !== undefined;
  }

  #noteAnswer(route: ApiRoute): void {
    this.#hasSeenDaemon = true;
    this.#answeredRoutes.add(route);
    this.#hasSeenLeader ||= !NEEDS_NO_LEADER.test(route);
    this.#hasGivenUp = false;
  }

  #noteRefusal({ daemonCode }: DaemonResponseError): void {
    this.#hasSeenDaemon = true;
    // Only a write that has reached a leader ends with one of these codes.
    this.#hasSeenLeader ||= daemonCode === "outcome-unknown" || daemonCode === "proposal-dropped";
  }

  #isWorthWaiting(error: ClusterError, { route, wait, waits }: Attempt): boolean {
    if (!(error instanceof DaemonResponseError)) return this.#hasReachedDaemon;
    const canChangeManager = this.#asksAllManagers || this.#link?.reached === "manager";
    const code = error.daemonCode ?? "unavailable";
    if (code === "not-a-manager" || code === "locked" || code === "member-removed") {
      const isPolled = route.startsWith("GET ") && this.#answeredRoutes.has(route);
      return canChangeManager || (isPolled && wait.waitedMs < ROLE_LIMIT_MS);
    }
    if (waits === "always") return true;
    if (!canChangeManager && !this.#hasSeenLeader) return false;
    if (code !== "unavailable") return true;
    // Without a more exact code, the cause is a manager that stops, or a node that stays down.
    return wait.repeats === 0 || NEEDS_ONLY_MANAGERS.some((routes) => routes.test(route));
  }
}

interface Attempt {
  readonly route: ApiRoute;
  readonly waits: RetryPolicy["waits"];
  readonly wait: Wait;
}

/** The pauses of one request, from its first failure on. */
class Wait implements Disposable {
  repeats = 0;
  readonly #clock: Clock;
  readonly #backOff: BackOff;
  readonly #notice: WaitNotice | undefined;
  #sinceMs: number | undefined;
  #isAnnounced = false;

  constructor(clock: Clock, backOff: BackOff, notice: WaitNotice | undefined) {
    this.#clock = clock;
    this.#backOff = backOff;
    this.#notice = notice;
  }

  get waitedMs(): number {
    return this.#sinceMs === undefined ? 0 : this.#clock.nowMs() - this.#sinceMs;
  }

  async pause(error: ClusterError, signal: AbortSignal): Promise<void> {
    this.repeats++;
    if (this.#sinceMs === undefined) {
      // The first repetition has no delay, because it may only need a new connection.
      this.#sinceMs = this.#clock.nowMs();
      return;
    }
    const { waitedMs } = this;
    const delayMs = backOffMs(this.#backOff, this.repeats - 1);
    if (!this.#isAnnounced && waitedMs + delayMs > SILENT_WAIT_MS) {
      this.#isAnnounced = true;
      this.#notice?.begin(reasonOf(error));
    }
    await this.#clock.sleep(Math.min(delayMs, Math.max(0, FAILOVER_LIMIT_MS - waitedMs)), signal);
  }

  [Symbol.dispose](): void {
    if (this.#isAnnounced) this.#notice?.end();
  }
}

function reasonOf(error: ClusterError): string {
  if (!(error instanceof DaemonResponseError)) return "the manager does not answer";
  return error.daemonCode === "no-leader" ? "it has no leader" : error.daemonMessage;
}

function leavesOutcomeOpen(error: ClusterError): boolean {
  if (error instanceof DaemonUnreachableError || error instanceof TlsError) {
    // A request that got no connection has not been sent.
    const { code } = error.cause as NodeJS.ErrnoException;
    return code !== "ECONNREFUSED" && code !== "ENOENT";
  }
  return error instanceof SshError || saysUnknown(error);
}

function saysUnknown(error: ClusterError): boolean {
  return error instanceof DaemonResponseError && error.daemonCode === "outcome-unknown";
}

function asUnknown(error: ClusterError): ClusterError {
  return saysUnknown(error) ? error : new OutcomeUnknownError(error.message);
}
