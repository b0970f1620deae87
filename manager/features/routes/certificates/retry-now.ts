/** Ends the wait of certificates whose orders have failed, at a user's request. */
import type { RouteRetryResponse } from "../../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { canonicalHost } from "../../../../shared/model/host-name.js";
import { tlsOption } from "../../../../shared/model/route.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { claimedRoutes } from "../core/claimed-routes.js";
import { planRetry } from "./core/retry.js";
import { acmeState } from "./name-state.js";
import { noteStatus } from "./note-status.js";
import { routeCertificates } from "./route-certificates.js";

export type Retried = RouteRetryResponse["Certificates"][number];

/** @param name a host name or the URL of a route; undefined for all @throws InvalidArgumentError */
export function dueHosts(view: StoreView, name: string | undefined, wallMs: number): string[] {
  let routes = claimedRoutes(view).map(({ route }) => route);
  if (name !== undefined) {
    const host = canonicalHost(name.replace(/^https?:\/\//i, "").replace(/[:/].*/, ""));
    routes = routes.filter((route) => route.host === host);
    if (routes[0] === undefined)
      throw new InvalidArgumentError(`no route has the host name "${name}"; see skep route ls`);
    if (!routes.some(({ tls }) => tls.kind === "acme"))
      throw new InvalidArgumentError(
        `no certificate is ordered for ${host}, because its route has ${tlsOption(routes[0])}`,
      );
  }
  const certificates = routeCertificates(view, wallMs);
  const due = routes.filter((route) => certificates.orderOf(route) !== undefined);
  return [...new Set(due.map(({ host }) => host))].sort();
}

export function retryCertificate(tx: Transaction, host: string): Retried {
  const state = acmeState(tx.view).of(host);
  const plan = planRetry(state, tx.atMs);
  if (plan.kind === "limited") return { Name: host, LimitedUntil: formatTime(plan.untilMs) };
  const { accountFailure, check, failure } = plan;
  if (check ?? failure)
    noteStatus(tx, "certificate-status", host, { check, ...(failure && { failure }) });
  if (accountFailure)
    noteStatus(tx, "acme-directory", state.directory, { failure: accountFailure });
  return { Name: host };
}
