/**
 * Forwards writes from a follower to the leader. A write fails on a follower before anything is
 * changed; the whole request is then forwarded under a request id, so that it can be retried if the
 * leader is lost on the way. A handler that changes a host before its write calls `continueAt`.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";

import {
  ClusterError,
  type ErrorCode,
  NoLeaderError,
  OutcomeUnknownError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import { ERROR_CODE_HEADER } from "../../shared/errors/status-codes.js";
import { newId } from "../../shared/model/ids.js";
import type { HttpAnswer, HttpRequest } from "../leader/forward/forward-rpc.js";
import { leaderTimeoutMs } from "../leader/forward/leader-timeout.js";
import { FORWARDED_HEADER } from "./access/api-client.js";
import type { ApiContext } from "./api-context.js";
import type { RawBody } from "./raw-body.js";
import { REQUEST_ID_HEADER, requestIdOf } from "./request-input.js";

const JSON_TYPE = "application/json";

/** The request was not executed here, or the next leader can report its outcome. */
const RETRY_ON_NEXT_LEADER: readonly ErrorCode[] = [
  "no-leader",
  "proposal-dropped",
  "outcome-unknown",
];
/** Minimum timeout of the forwarded request when the first attempt used up the time. */
const MIN_TIMEOUT_MS = 500;
/** Headers of the client's connection; the forwarded request has a connection of its own. */
const CONNECTION_HEADERS = ["connection", "content-length", "expect", "host", "transfer-encoding"];

export function isForwarded(request: FastifyRequest): boolean {
  return request.headers[FORWARDED_HEADER] !== undefined;
}

/** The timeout counts from the arrival of the request, not from the second attempt. */
const arrivedAtMs = new WeakMap<FastifyRequest, number>();

/**
 * Every write gets a request id on arrival, so that it can be forwarded or retried after a change
 * of leader and is still executed once.
 */
export function assignRequestId(
  request: FastifyRequest,
  { clock, host, random }: ApiContext,
): void {
  arrivedAtMs.set(request, clock.nowMs());
  if (isRead(request) || requestIdOf(request) !== undefined) return;
  try {
    if (!host.manager().isOnlyManager) request.headers[REQUEST_ID_HEADER] = newId(random);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error; // otherwise there is no manager to forward it
  }
}

function isRead({ method }: FastifyRequest): boolean {
  return method === "GET" || method === "HEAD";
}

interface Continuation {
  /** Its route must do only what is left, also when the next leader repeats it. */
  readonly url: string;
  /** What has already happened. The error begins with it if no leader answers. */
  readonly progress?: string;
}

const continuations = new WeakMap<FastifyRequest, Continuation>();

/**
 * From now on, the leader would get the request with another URL.
 * The timeout begins again, because the work so far may have used it up.
 */
export function continueAt(
  request: FastifyRequest,
  { clock }: ApiContext,
  continuation: Continuation,
): void {
  continuations.set(request, continuation);
  arrivedAtMs.set(request, clock.nowMs());
}

/** Whether to forward the request to the leader after this manager failed with `error`. */
export function mustForward(request: FastifyRequest, error: unknown): boolean {
  if (isRead(request) || requestIdOf(request) === undefined || isForwarded(request)) return false;
  return error instanceof ClusterError && RETRY_ON_NEXT_LEADER.includes(error.code);
}

/**
 * @param tried.failure error of this manager's own attempt, if it made one.
 * @throws NoLeaderError, OutcomeUnknownError, UnavailableError, and what the connection to the leader throws.
 */
export async function forward(
  request: FastifyRequest,
  context: ApiContext,
  tried: { readonly failure?: unknown } = {},
): Promise<HttpAnswer> {
  const { text = "" } = (request.body ?? {}) as Partial<RawBody>;
  const headers = new Map<string, string>();
  for (const [name, value] of Object.entries(request.headers))
    if (typeof value === "string" && !CONNECTION_HEADERS.includes(name)) headers.set(name, value);
  const { method } = request;
  const { progress, url = request.url } = continuations.get(request) ?? {};
  const forwarded = { method, url, headers: Object.fromEntries(headers), body: text };
  const nowMs = context.clock.nowMs();
  const elapsedMs = nowMs - (arrivedAtMs.get(request) ?? nowMs);
  const manager = context.host.manager();
  const leftMs = leaderTimeoutMs(manager.electionTimeoutMs) - elapsedMs;
  try {
    return await manager.forward(forwarded, Math.max(MIN_TIMEOUT_MS, leftMs));
  } catch (error) {
    if (progress !== undefined && error instanceof ClusterError)
      throw new UnavailableError(`${progress}: ${error.message}`);
    // This manager's own attempt may have been committed, so the client must not conclude that nothing has changed.
    const wasUnknown = codeOf(tried.failure) === "outcome-unknown";
    if (!wasUnknown || !(error instanceof NoLeaderError)) throw error;
    throw new OutcomeUnknownError(error.message);
  }
}

function codeOf(error: unknown): ErrorCode | undefined {
  return error instanceof ClusterError ? error.code : undefined;
}

/** @throws NoLeaderError this manager does not lead; the request must go to another one. */
export async function handleForwarded(
  app: FastifyInstance,
  request: HttpRequest,
): Promise<HttpAnswer> {
  const { method, url, headers, body } = request;
  const answer = await app.inject({
    method: method as "POST",
    url,
    headers: { ...headers, [FORWARDED_HEADER]: "1" },
    ...(body !== "" && { payload: body }),
  });
  const code = answer.headers[ERROR_CODE_HEADER];
  if (RETRY_ON_NEXT_LEADER.some((known) => known === code)) {
    throw new NoLeaderError(
      `the manager that received the request is no longer the leader (${String(code)})`,
    );
  }
  const contentType = answer.headers["content-type"] ?? JSON_TYPE;
  return { status: answer.statusCode, contentType, body: answer.body };
}
