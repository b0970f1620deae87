/** Finds the host names whose certificate is missing, expires, or cannot be renewed. */
import { HOUR_MS, MINUTE_MS } from "../../../../../shared/core/time.js";
import type { Route } from "../../../../../shared/model/route.js";
import { ROUTER_SERVICE } from "../../../../../shared/model/router.js";
import { stackOf } from "../../../../../shared/model/stack.js";
import { formatUtc } from "../../../../../shared/model/timestamp.js";
import {
  type Finding,
  findingKey,
  keyOf,
  type RuleInput,
} from "../../../../monitoring/problems/core/finding.js";
import { describeExpiry } from "../../../../monitoring/problems/core/rules/cluster-certificates.js";
import type { StoreView } from "../../../../store/core/view.js";
import { type NameState, presentFailure } from "../../certificates/core/attempts.js";
import { warningMs } from "../../certificates/core/lifetime.js";
import { allowedMs } from "../../certificates/core/retry.js";
import { claimedRoutes, routerService } from "../../core/claimed-routes.js";

/**
 * A first order gets this long: the routers pull their image, and a DNS challenge waits for its
 * record.
 */
const ORDER_MS = 15 * MINUTE_MS;
/**
 * A renewal may fail for this long. The present certificate is still good, so a short outage of the
 * authority needs no action.
 */
const RENEWAL_MS = HOUR_MS;

export type CertificateFinding = Finding<"certificate.route">;

/** What the rule knows beyond the state, because pure code cannot parse a certificate. */
export interface RouteCertificate {
  readonly route: Route;
  readonly served?: { readonly notBeforeMs: number; readonly notAfterMs: number };
  /** What is wrong with the certificate, as `skep route ls` shows it. */
  readonly problem?: string;
  /** Present if the certificate is ordered from an ACME directory. */
  readonly acme?: NameState;
}

interface Diagnosis extends Pick<Finding, "causedBy" | "opensAfterMs" | "remedy"> {
  readonly reason?: string | undefined;
  /** The secret or the authority that is at fault. All its host names are one problem. */
  readonly origin?: string;
}

/** @param certificates one for each host name, sorted by that name */
export function findFailingCertificates(
  input: RuleInput,
  certificates: readonly RouteCertificate[],
): CertificateFinding[] {
  const { nowMs, view } = input;
  const findings: CertificateFinding[] = [];
  const firstHosts = new Map<string, string>();
  let stacks: ReadonlyMap<string, ReadonlySet<string>> | undefined;
  for (const certificate of certificates) {
    const diagnosis = diagnose(certificate, input);
    if (diagnosis === undefined) continue;
    const { host } = certificate.route;
    const { origin = host, reason, ...fields } = diagnosis;
    const firstHost = firstHosts.get(origin);
    if (firstHost === undefined) firstHosts.set(origin, host);
    stacks ??= stacksByHost(view);
    const state = defectOf(certificate, nowMs) ?? "cannot be renewed";
    findings.push({
      ...identityOf(host),
      severity: losesVisitors(certificate, nowMs) ? "critical" : "warning",
      cause: `The certificate of ${host} ${state}${reason === undefined ? "" : `: ${reason}`}`,
      stacks: [...(stacks.get(host) ?? [])],
      ...fields,
      ...(firstHost !== undefined && { causedBy: [keyOf(identityOf(firstHost))] }),
    });
  }
  return findings;
}

function identityOf(host: string): Pick<CertificateFinding, "kind" | "subject"> {
  return { kind: "certificate.route", subject: { Type: "certificate", Name: host } };
}

/** Says what is wrong with the served certificate. Returns undefined if it is good. */
function defectOf({ served }: RouteCertificate, nowMs: number): string | undefined {
  if (served === undefined) return "is missing";
  if (nowMs < served.notBeforeMs) return "is not valid yet";
  return nowMs < warningMs(served) ? undefined : describeExpiry(served.notAfterMs, nowMs);
}

/** A name that waits for its first certificate has had no visitors. */
function losesVisitors({ route, served }: RouteCertificate, nowMs: number): boolean {
  if (served === undefined) return route.tls.kind === "own";
  return nowMs < served.notBeforeMs || nowMs >= served.notAfterMs;
}

function diagnose(certificate: RouteCertificate, input: RuleInput): Diagnosis | undefined {
  const { acme, problem, route, served } = certificate;
  const failure = acme && diagnoseOrder(route.host, acme, input);
  if (defectOf(certificate, input.nowMs) === undefined)
    return failure && { ...failure, opensAfterMs: RENEWAL_MS };
  if (failure !== undefined) return failure;
  const reason = served === undefined ? problem : undefined;
  if (route.tls.kind !== "own") {
    const remedy = "Skep goes on trying. `skep route ls` and the leader's log show how far it is.";
    return { reason, remedy, origin: `authority ${route.tls.kind}`, opensAfterMs: ORDER_MS };
  }
  const { secret } = route.tls;
  const verb = input.view.secretByName(secret) === undefined ? "create" : "rotate";
  const remedy = `Put a valid chain and its key into one file, and run \`skep secret ${verb} ${secret} FILE\`.`;
  return { reason, remedy, origin: `secret ${secret}` };
}

/** Returns undefined unless an attempt to get a certificate has failed. */
function diagnoseOrder(
  host: string,
  acme: NameState,
  { nowMs, view }: RuleInput,
): Diagnosis | undefined {
  const retry = `\`skep route retry ${host}\``;
  const { check } = acme.name?.facts ?? {};
  if (check?.isLasting === true) {
    const remedy = `Make sure that ${host} leads to port 80 of the routers, and run ${retry}.`;
    if (hasRunningRouter(view)) return { reason: check.problem, remedy };
    const causedBy = [
      findingKey("service.crashing", ROUTER_SERVICE),
      findingKey("service.replicas", ROUTER_SERVICE),
    ];
    return { reason: check.problem, remedy, causedBy, opensAfterMs: ORDER_MS };
  }
  const failure = presentFailure(acme, nowMs);
  if (failure === undefined) return undefined;
  const concernsAll = failure === acme.usage?.facts.failure || failure.kind === "unavailable";
  const retryAt = formatUtc(failure.retryAtMs);
  return {
    reason: failure.problem,
    remedy:
      allowedMs(failure) > nowMs
        ? `Remove the cause. The authority's limits allow no attempt now, and Skep tries again at ${retryAt}.`
        : `Remove the cause, and run ${concernsAll ? "`skep route retry`" : retry}.`,
    ...(concernsAll && { origin: acme.directory }),
  };
}

function hasRunningRouter(view: StoreView): boolean {
  const router = routerService(view);
  return router !== undefined && view.countTasksOfService(router.id).running > 0;
}

function stacksByHost(view: StoreView): Map<string, Set<string>> {
  const stacks = new Map<string, Set<string>>();
  for (const { route, service } of claimedRoutes(view)) {
    const stack = stackOf(service);
    if (stack !== "") stacks.set(route.host, new Set(stacks.get(route.host)).add(stack));
  }
  return stacks;
}
