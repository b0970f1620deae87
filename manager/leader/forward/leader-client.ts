/**
 * Calls the leader: this manager itself, or another one over a persistent connection. A request
 * waits while there is no leader, and is retried with the next one if the leader fails, until its
 * timeout.
 */
import { setMaxListeners } from "node:events";

import { childController } from "../../../shared/async/signals.js";
import {
  ClusterError,
  type ErrorCode,
  OutcomeUnknownError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { RpcClient } from "../../../shared/rpc/rpc-client.js";
import { RemoteError } from "../../../shared/rpc/rpc-error.js";
import type { UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import { LEADER_TIMEOUT_MS, SLOW_LEADER_MS } from "./leader-timeout.js";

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
  /** Default: 5 s. A call that the leader has received gets longer, as long as it leads. */
  readonly timeoutMs?: number;
}

/** Interval of checks for a new leader: an election takes some tenths of a second. */
const POLL_MS = 25;

/** The called manager was not the leader, and has not executed the request. */
const NOT_EXECUTED: readonly ErrorCode[] = ["no-leader", "proposal-dropped"];
const MAYBE_EXECUTED: readonly ErrorCode[] = ["unavailable", "outcome-unknown"];

export class LeaderClient {
  readonly #options: LeaderClientOptions;
  readonly #closing = new AbortController();
  #client: RpcClient | undefined;

  constructor(options: LeaderClientOptions) {
    this.#options = options;
    // One listener per call; Node.js warns of a leak above ten.
    setMaxListeners(0, this.#closing.signal);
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
          // In an answer, it is not the leader that is unavailable but, for example, an external CA.
          const isAnswer = location === "here" || (error instanceof RemoteError && error.isAnswer);
          if (isAnswer && error.code === "unavailable") throw error;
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
    using lost = childController(this.#closing.signal);
    const watch = this.#watchLeader(location.address, endMs, lost);
    const timeoutMs = Math.max(0, endMs - clock.nowMs()) + SLOW_LEADER_MS;
    try {
      return await client.call(method, request, { signal: lost.signal, timeoutMs });
    } finally {
      watch.stop();
    }
  }

  /**
   * Aborts the call once there is another leader, or none at `endMs`: one behind a network partition
   * would never answer. It may have executed the request.
   */
  #watchLeader(address: string, endMs: number, lost: AbortController): { stop: () => void } {
    const { clock, leader } = this.#options;
    const poll = (): ReturnType<Clock["after"]> =>
      clock.after(POLL_MS, () => {
        const location = leader();
        const isSame = location !== "here" && location?.address === address;
        if (isSame || (location === undefined && clock.nowMs() < endMs)) timer = poll();
        else lost.abort(new UnavailableError(`the manager at ${address} is no longer the leader`));
      });
    let timer = poll();
    return { stop: () => timer.cancel() };
  }

  #clientFor(address: string): RpcClient {
    if (this.#client?.address === address) return this.#client;
    this.#client?.close();
    const { clock, identity } = this.#options;
    this.#client = new RpcClient({ address, trust: { kind: "member", identity }, clock });
    return this.#client;
  }
}
