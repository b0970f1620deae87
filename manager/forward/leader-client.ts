/**
 * Calls the leader: this manager itself, or another one over a persistent connection. A request
 * waits while there is no leader, and is retried with the next one if the leader fails, until its
 * timeout.
 */
import {
  ClusterError,
  type ErrorCode,
  OutcomeUnknownError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { GrowingTimeout } from "../../shared/growing-timeout.js";
import type { Clock } from "../../shared/ports/clock.js";
import { CallTimeoutError, RpcClient } from "../../shared/rpc/rpc-client.js";
import type { UnaryMethod } from "../../shared/rpc/rpc-method.js";
import type { IdentitySource } from "../../shared/rpc/tls-identity.js";
import { LEADER_TIMEOUT_MS } from "./leader-timeout.js";

/** `host:port` of the leader; undefined while none is known. */
export type LeaderLocation = "here" | { readonly address: string } | undefined;

export interface LeaderClientOptions {
  readonly identity: IdentitySource;
  readonly clock: Clock;
  readonly leader: () => LeaderLocation;
  /** The error that explains why there is no leader. */
  readonly whyUnavailable: () => ClusterError;
}

export interface LeaderRequest<Request, Response> {
  readonly method: UnaryMethod<Request, Response>;
  readonly request: Request;
  /** Handles the request locally, if this manager leads. */
  readonly handleLocally: () => Promise<Response>;
  /** `yes`: the request is idempotent, and is sent again even if it may have been executed. */
  readonly idempotent: "yes" | "no";
  /** Default: 5 s. A call gets longer after the leader has answered an earlier one too late. */
  readonly timeoutMs?: number;
}

/** Interval of checks for a new leader: an election takes some tenths of a second. */
const POLL_MS = 25;

/** Clients of the API may give up after half a minute. */
const CALL_TIMEOUT = { firstMs: LEADER_TIMEOUT_MS, limitMs: 20_000 };

/** The called manager was not the leader, and has not executed the request. */
const NOT_EXECUTED: readonly ErrorCode[] = ["no-leader", "proposal-dropped"];
const MAYBE_EXECUTED: readonly ErrorCode[] = ["unavailable", "outcome-unknown"];

export class LeaderClient {
  readonly #options: LeaderClientOptions;
  readonly #closing = new AbortController();
  #timeout = new GrowingTimeout(CALL_TIMEOUT);
  #client: RpcClient | undefined;

  constructor(options: LeaderClientOptions) {
    this.#options = options;
  }

  /**
   * @throws the leader's error; after the timeout NoLeaderError, or OutcomeUnknownError if a leader
   *   was called and did not answer.
   */
  async call<Request, Response>(request: LeaderRequest<Request, Response>): Promise<Response> {
    const { clock, whyUnavailable } = this.#options;
    const retryable =
      request.idempotent === "yes" ? [...NOT_EXECUTED, ...MAYBE_EXECUTED] : NOT_EXECUTED;
    const endMs = clock.nowMs() + (request.timeoutMs ?? LEADER_TIMEOUT_MS);
    let outcome: "not-executed" | "unknown" = "not-executed";
    for (;;) {
      const location = this.#options.leader();
      if (location !== undefined) {
        try {
          return await this.#attempt(request, location, endMs);
        } catch (error) {
          if (!(error instanceof ClusterError) || !retryable.includes(error.code)) throw error;
          if (MAYBE_EXECUTED.includes(error.code)) outcome = "unknown";
        }
      }
      if (clock.nowMs() + POLL_MS >= endMs) {
        const why = whyUnavailable();
        throw outcome === "unknown" ? new OutcomeUnknownError(why.message) : why;
      }
      await clock.sleep(POLL_MS, this.#closing.signal);
    }
  }

  close(): void {
    this.#closing.abort(new UnavailableError("this manager is stopping"));
    this.#client?.close();
    this.#client = undefined;
  }

  async #attempt<Request, Response>(
    { method, request, handleLocally }: LeaderRequest<Request, Response>,
    location: NonNullable<LeaderLocation>,
    endMs: number,
  ): Promise<Response> {
    if (location === "here") return await handleLocally();
    const { clock } = this.#options;
    const client = this.#clientFor(location.address);
    const lost = new AbortController();
    const watch = this.#watchLeader(location.address, lost);
    const [timeout, startedMs] = [this.#timeout, clock.nowMs()];
    const allowedMs = timeout.ms;
    const timeoutMs = Math.max(1, endMs - startedMs) + allowedMs - CALL_TIMEOUT.firstMs;
    try {
      const signal = AbortSignal.any([lost.signal, this.#closing.signal]);
      const response = await client.call(method, request, { signal, timeoutMs });
      timeout.succeeded(clock.nowMs() - startedMs);
      return response;
    } catch (error) {
      // Without a leader a longer wait is of no use. Concurrent calls count as one failure.
      const isSlow = error instanceof CallTimeoutError && this.#options.leader() !== undefined;
      if (isSlow && timeout.ms === allowedMs) timeout.grow();
      throw error;
    } finally {
      watch.stop();
    }
  }

  /**
   * Aborts the call once there is another leader: one behind a network partition would never
   * answer. It may have executed the request.
   */
  #watchLeader(address: string, lost: AbortController): { stop: () => void } {
    const { clock, leader } = this.#options;
    const poll = (): ReturnType<Clock["after"]> =>
      clock.after(POLL_MS, () => {
        const location = leader();
        if (location !== "here" && (location === undefined || location.address === address)) {
          timer = poll();
        } else
          lost.abort(new UnavailableError(`the manager at ${address} is no longer the leader`));
      });
    let timer = poll();
    return { stop: () => timer.cancel() };
  }

  #clientFor(address: string): RpcClient {
    if (this.#client?.address === address) return this.#client;
    this.#client?.close();
    this.#timeout = new GrowingTimeout(CALL_TIMEOUT);
    const { clock, identity } = this.#options;
    this.#client = new RpcClient({ address, trust: { kind: "member", identity }, clock });
    return this.#client;
  }
}
