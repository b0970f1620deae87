/** Gathers what the rules read. */
import { X509Certificate } from "node:crypto";

import type { Authority } from "../../../shared/model/cluster.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { ManagerReachability } from "../../consensus/membership/manager-list.js";
import { securedRoutes } from "../../features/routes/certificates/core/housekeeping.js";
import { acmeState } from "../../features/routes/certificates/name-state.js";
import { routeCertificates } from "../../features/routes/certificates/route-certificates.js";
import type { StoreView } from "../../store/core/view.js";
import type { CertificateInput, RouteCertificate } from "./core/certificate-input.js";
import type { RuleInput } from "./core/finding.js";

export interface ManagerStatuses {
  /** Returns undefined for a worker. */
  managerStatus(nodeId: NodeId): ManagerReachability | undefined;
}

export function ruleInput(
  view: StoreView,
  managers: ManagerStatuses,
  nowMs: number,
): RuleInput & CertificateInput {
  const absentManagers = new Map<NodeId, "locked" | "unreachable">();
  for (const { id } of view.nodes()) {
    const status = managers.managerStatus(id);
    if (status?.reachability === "unreachable")
      absentManagers.set(id, status.locked === true ? "locked" : "unreachable");
  }
  return { view, nowMs, absentManagers, certificates: readCertificates(view, nowMs) };
}

/** Each root certificate is parsed only once. */
const expiries = new WeakMap<Authority, number>();

export function readCertificates(
  view: StoreView,
  wallMs: number,
): CertificateInput["certificates"] {
  const root = view.cluster()?.authority;
  const routes = certificatesOfRoutes(view, wallMs);
  return root?.certificatePem ? { routes, rootNotAfterMs: expiryOf(root) } : { routes };
}

function certificatesOfRoutes(view: StoreView, wallMs: number): RouteCertificate[] {
  const routes = [...securedRoutes(view).values()];
  if (routes.length === 0) return [];
  const certificates = routeCertificates(view, wallMs);
  const acme = acmeState(view);
  return routes
    .sort((a, b) => (a.host < b.host ? -1 : 1))
    .map((route) => ({
      route,
      ...certificates.of(route),
      ...(route.tls.kind === "acme" && { acme: acme.of(route.host) }),
    }));
}

function expiryOf(root: Authority): number {
  const notAfterMs =
    expiries.get(root) ?? Date.parse(new X509Certificate(root.certificatePem).validTo);
  expiries.set(root, notAfterMs);
  return notAfterMs;
}
