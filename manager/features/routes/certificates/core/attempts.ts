/**
 * When the leader may contact an ACME directory, within the limits of Let's Encrypt
 * (https://letsencrypt.org/docs/rate-limits/). All of it follows from records, so it survives
 * elections.
 */
import { backOffMs } from "../../../../../shared/core/back-off.js";
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type {
  FailedCheck,
  Failure,
  FailureKind,
} from "../../../../../shared/records/certificates.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import { renewalMs } from "./lifetime.js";

/**
 * This gives attempts at 0, 5, 15, 35 and 75 minutes. That is four in an hour, where Let's Encrypt
 * allows five failures.
 */
const AFTER_FAILURE = { firstMs: 5 * MINUTE_MS, limitMs: DAY_MS };
/**
 * With a closed port, the delay is at most an hour: the leader cannot see when the port opens to
 * the authority, which may also pick another address.
 */
const WITH_CLOSED_PORT = { ...AFTER_FAILURE, limitMs: HOUR_MS };
const AFTER_OUTAGE = { firstMs: 10 * SECOND_MS, limitMs: 10 * MINUTE_MS };
/** The longest limit of Let's Encrypt lasts a week. */
const RETRY_AFTER_MAX_MS = 7 * DAY_MS;

/** Let's Encrypt allows five failed validations in an hour for each name. */
const FAILED_VALIDATIONS_MAX = 4;

/**
 * Let's Encrypt allows 300 orders. Skep counts an order once it is stored, so the remainder is for
 * orders under way.
 */
const ORDERS_MAX = 250;
const ORDERS_WINDOW_MS = 3 * HOUR_MS;

/** Routers pull their image and start within this time, or get a new suffix. */
const ROUTER_START_MS = MINUTE_MS;
/** Without the check, nothing shows when the routers have the suffix of a new account. */
const SUFFIX_SPREAD_MS = 10 * SECOND_MS;

/** What is stored for one name and the present directory. */
export interface NameState {
  readonly directory: string;
  /** See `Failure.settings`. */
  readonly settings: string;
  readonly check: "on" | "off";
  readonly certificate: StoredRecord<"acme-certificate"> | undefined;
  readonly account: StoredRecord<"acme-account"> | undefined;
  readonly usage: StoredRecord<"acme-directory"> | undefined;
  readonly order: StoredRecord<"acme-order"> | undefined;
  readonly name: StoredRecord<"certificate-status"> | undefined;
}

export type Step =
  | { readonly kind: "register" | "order" | "complete" }
  | { readonly kind: "wait"; readonly untilMs: number; readonly reason?: "orders" };

export function nextStep(state: NameState, nowMs: number): Step {
  const { account, certificate, order, usage } = state;
  const untilMs = Math.max(
    certificate?.facts.directory === state.directory ? renewalMs(certificate) : 0,
    retryMs(state.name?.facts.failure, state),
    retryMs(usage?.facts.failure, state),
    account && state.check === "off" ? account.createdAtMs + SUFFIX_SPREAD_MS : 0,
  );
  if (untilMs > nowMs) return { kind: "wait", untilMs };
  if (account === undefined) return { kind: "register" };
  if (order?.facts.account === account.facts.url && order.facts.url !== undefined)
    return { kind: "complete" };
  const allowedMs = ordersAllowedMs(usage, nowMs);
  if (allowedMs <= nowMs) return { kind: "order" };
  return { kind: "wait", untilMs: allowedMs, reason: "orders" };
}

/** The failure of the account or of the name that explains why there is no new certificate. */
export function presentFailure(state: NameState, nowMs: number): Failure | undefined {
  const failure = [state.usage?.facts.failure, state.name?.facts.failure].find(
    (stored) => stored?.directory === state.directory && !stored.isRetried,
  );
  if (failure === undefined || failure.settings === state.settings) return failure;
  // After a change of the settings, the failure says nothing about the attempt that is under way.
  return nextStep(state, nowMs).kind === "wait" ? failure : undefined;
}

export function ordersAllowedMs(usage: NameState["usage"], nowMs: number): number {
  const oldestMs = recentOrders(usage, nowMs).at(-ORDERS_MAX);
  return oldestMs === undefined ? 0 : oldestMs + ORDERS_WINDOW_MS;
}

export function recentOrders(usage: NameState["usage"], nowMs: number): number[] {
  return (usage?.facts.ordersMs ?? []).filter((atMs) => Math.abs(nowMs - atMs) < ORDERS_WINDOW_MS);
}

export interface FailedAttempt {
  readonly kind: FailureKind;
  readonly problem: string;
  readonly retryAfterMs?: number;
  /** The authority could not connect for its validation. */
  readonly isUnreached?: boolean;
  /** The addresses of the name, and those of them that did not answer the check. */
  readonly addresses?: readonly string[];
  readonly dead?: readonly string[];
}

export function nextFailure(
  previous: Failure | undefined,
  { kind, problem, retryAfterMs = 0, dead = [], isUnreached = false }: FailedAttempt,
  { directory, settings }: Pick<NameState, "directory" | "settings">,
  atMs: number,
): Failure {
  const before = previous?.directory === directory ? previous : undefined;
  const isOutage = kind === "unavailable";
  const { invalidMs: earlierInvalidMs = [], spent: earlierSpent = 0 } = before ?? {};
  const spent = isOutage ? earlierSpent : earlierSpent + 1;
  const outages = isOutage ? (before?.outages ?? 0) + 1 : 0;
  const isClosed = kind === "invalid" && (isUnreached || dead.length > 0);
  const delayMs = isOutage
    ? backOffMs(AFTER_OUTAGE, outages)
    : backOffMs(isClosed ? WITH_CLOSED_PORT : AFTER_FAILURE, spent);
  const allInvalidMs = kind === "invalid" ? [...earlierInvalidMs, atMs] : earlierInvalidMs;
  const invalidMs = allInvalidMs.slice(-FAILED_VALIDATIONS_MAX);
  const oldestMs = invalidMs.at(-FAILED_VALIDATIONS_MAX);
  const demandedMs = retryAfterMs === 0 && kind === "rate-limited" ? delayMs : retryAfterMs;
  const allowedMs = Math.max(
    demandedMs === 0 ? 0 : atMs + Math.min(demandedMs, RETRY_AFTER_MAX_MS),
    oldestMs === undefined ? 0 : oldestMs + HOUR_MS,
  );
  const times = { atMs, retryAtMs: Math.max(atMs + delayMs, allowedMs), allowedMs, invalidMs };
  return { kind, problem, directory, settings, spent, outages, ...times };
}

/**
 * When the failure of a name without a route is removed. It is kept that long so that a new route
 * cannot evade a limit.
 */
export function forgottenMs({ kind, atMs, retryAtMs }: Failure): number {
  return kind === "rate-limited" ? Math.max(retryAtMs, atMs + HOUR_MS) : atMs + HOUR_MS;
}

/** @param found `isFinal`: no router that starts can end the problem */
export function nextCheck(
  previous: FailedCheck | undefined,
  found: { readonly problem: string; readonly isFinal?: boolean },
  nowMs: number,
): { readonly check: FailedCheck; readonly delayMs: number } {
  const sinceMs = Math.min(nowMs, previous?.sinceMs ?? nowMs);
  const isLasting = found.isFinal === true || nowMs - sinceMs >= ROUTER_START_MS;
  // The longer the problem has lasted, the less often the name is checked.
  const delayMs = Math.min(MINUTE_MS, Math.max(SECOND_MS, (nowMs - sinceMs) / 10));
  return { check: { problem: found.problem, sinceMs, isLasting }, delayMs };
}

/** Other settings may end a refusal or an outage, but they do not reset the authority's limits. */
function retryMs(failure: Failure | undefined, { directory, settings }: NameState): number {
  if (failure?.directory !== directory) return 0;
  const isLimited = failure.kind === "invalid" || failure.kind === "rate-limited";
  return isLimited || failure.settings === settings ? failure.retryAtMs : 0;
}
