/**
 * The certificate of each route and what is wrong with it, for the routers and the API. It only
 * reads.
 */
import { mapInSteps, type Steps } from "../../../../shared/core/steps.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { Route } from "../../../../shared/model/route.js";
import { ROUTER_SECRET_PREFIX } from "../../../../shared/model/router.js";
import { formatUtc } from "../../../../shared/model/timestamp.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import { claimedRoutes } from "../core/claimed-routes.js";
import { type NameState, nextStep, presentFailure } from "./core/attempts.js";
import { localCertificates } from "./core/housekeeping.js";
import { warningMs } from "./core/lifetime.js";
import { allowedMs } from "./core/retry.js";
import { covers, keyPairOf } from "./key-pair.js";
import { acmeState } from "./name-state.js";

export interface ServedCertificate {
  /** The id changes with the certificate. Routes that share a certificate have the same id. */
  readonly id: string;
  readonly chainPem: string;
  readonly keyPem: string;
  readonly issuer: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

export interface CertificateStatus {
  /** An expired certificate is still served: a browser then names the cause. */
  readonly served?: ServedCertificate;
  readonly state: "ready" | "pending" | "failing";
  /** What is wrong. In the state `ready`, it is only a warning. */
  readonly problem?: string;
  readonly chainWarning?: string | undefined;
}

/** Why there is no new certificate yet. */
export interface OrderStatus {
  readonly state: "pending" | "failing";
  readonly problem: string;
}

export interface RouteCertificates {
  /** The result is valid only as long as the view is. A route with `tls=off` is ready. */
  of(route: Route): CertificateStatus;
  /** Returns undefined unless the route needs a new certificate from the ACME directory. */
  orderOf(route: Route): OrderStatus | undefined;
  /** Routers answer a challenge with `TOKEN.SUFFIX`. */
  readonly challengeSuffix: string;
  /** The root of the local authority as PEM, once a route has needed it. */
  readonly localRoot: string | undefined;
}

export function routeCertificates(view: StoreView, wallMs: number): RouteCertificates {
  const acme = acmeState(view);
  let local: ReadonlyMap<string, StoredRecord<"local-certificate">> | undefined;
  return {
    challengeSuffix: acme.suffix,
    localRoot: servedOf(findRecord(view, "local-root", ""))?.chainPem,
    orderOf({ host, tls }) {
      const state = tls.kind === "acme" ? acme.of(host) : undefined;
      return state && isDue(state, wallMs) ? orderStatusOf(state, wallMs) : undefined;
    },
    of({ host, tls }) {
      if (tls.kind === "own") return ownStatus(view, host, tls.secret, wallMs);
      if (tls.kind === "acme") return acmeStatus(acme.of(host), wallMs);
      if (tls.kind === "off") return { state: "ready" };
      local ??= localCertificates(listRecords(view, "local-certificate"));
      const served = servedOf(local.get(host));
      return served ? statusOf(served, wallMs) : { state: "pending" };
    },
  };
}

/** Parsing a certificate takes milliseconds, and is done once. A new leader needs all of them. */
export function* parseCertificates(view: StoreView, wallMs: number): Steps<void> {
  const certificates = routeCertificates(view, wallMs);
  yield* mapInSteps(claimedRoutes(view), ({ route }) => certificates.of(route));
}

/**
 * Checks the certificate of a route that has `cert`, and accepts all other routes.
 * @throws InvalidArgumentError
 */
export function checkOwnCertificate(view: StoreView, { host, tls }: Route, wallMs: number): void {
  if (tls.kind !== "own") return;
  const { state, problem = "" } = ownStatus(view, host, tls.secret, wallMs);
  if (state === "failing") throw new InvalidArgumentError(`cannot serve ${host}: ${problem}`);
}

/** Browsers often find a missing intermediate themselves, so its absence goes unnoticed. */
export function chainWarning(view: StoreView, name: string): string | undefined {
  const secret = view.secretByName(name);
  const pair = secret && keyPairOf(secret);
  if (typeof pair !== "object" || pair.missingIssuer === undefined) return undefined;
  return `the secret ${name} lacks the certificate of "${pair.missingIssuer}", and many clients refuse a chain without its intermediates; add it with \`skep secret rotate ${name} FILE\``;
}

function ownStatus(view: StoreView, host: string, name: string, wallMs: number): CertificateStatus {
  const failing = (what: string): CertificateStatus => ({
    state: "failing",
    problem: `the secret ${name} ${what}`,
  });
  if (name.toLowerCase().startsWith(ROUTER_SECRET_PREFIX)) return failing("belongs to the router");
  const secret = view.secretByName(name);
  if (secret === undefined) return failing("does not exist");
  const pair = keyPairOf(secret);
  if (typeof pair === "string") return failing(pair);
  if (!covers(pair, host))
    return failing(
      `has a certificate for ${pair.names.join(", ") || "no DNS name"}, not for ${host}`,
    );
  const status = {
    ...statusOf({ ...pair, id: secret.id }, wallMs),
    chainWarning: chainWarning(view, name),
  };
  if (wallMs < pair.notBeforeMs)
    return {
      ...status,
      problem: `the certificate is not valid until ${formatUtc(pair.notBeforeMs)}`,
    };
  if (status.problem === undefined) return status;
  return {
    ...status,
    problem: `${status.problem}; replace it with \`skep secret rotate ${name} FILE\``,
  };
}

function acmeStatus(state: NameState, wallMs: number): CertificateStatus {
  const order = orderStatusOf(state, wallMs);
  const served = servedOf(state.certificate);
  if (served === undefined) return order;
  const status = statusOf(served, wallMs);
  if (order.state === "pending") return status;
  if (status.problem === undefined)
    return { ...status, problem: `the certificate cannot be renewed: ${order.problem}` };
  return { served, state: "failing", problem: `${status.problem}: ${order.problem}` };
}

/** Whether the name would be ordered now, if nothing had failed and no limit applied. */
function isDue(state: NameState, wallMs: number): boolean {
  const unhindered = { ...state, account: undefined, name: undefined, usage: undefined };
  return nextStep(unhindered, wallMs).kind !== "wait";
}

function orderStatusOf(state: NameState, wallMs: number): OrderStatus {
  const name = state.name?.facts;
  if (name?.check && !name.check.isRetried)
    return { state: name.check.isLasting ? "failing" : "pending", problem: name.check.problem };
  const failure = presentFailure(state, wallMs);
  if (failure !== undefined) {
    const offer = allowedMs(failure) > wallMs ? "" : ", or now with `skep route retry`";
    return {
      state: "failing",
      problem: `${failure.problem}; the next attempt is at ${formatUtc(failure.retryAtMs)}${offer}`,
    };
  }
  const step = nextStep(state, wallMs);
  const problem =
    step.kind === "wait" && step.reason === "orders"
      ? `the limit of orders is reached until ${formatUtc(step.untilMs)}`
      : "the certificate is being ordered";
  return { state: "pending", problem };
}

function statusOf(served: ServedCertificate, wallMs: number): CertificateStatus {
  if (wallMs < warningMs(served)) return { served, state: "ready" };
  const end = formatUtc(served.notAfterMs);
  return wallMs < served.notAfterMs
    ? { served, state: "ready", problem: `the certificate expires at ${end}` }
    : { served, state: "failing", problem: `the certificate expired at ${end}` };
}

function servedOf(record: StoredRecord | undefined): ServedCertificate | undefined {
  if (record === undefined) return undefined;
  const pair = keyPairOf(record);
  return typeof pair === "string" ? undefined : { ...pair, id: record.uid };
}
