/** Reads the certificates of routes for the rule that judges them. */
import type { RuleInput } from "../../../monitoring/problems/core/finding.js";
import type { StoreView } from "../../../store/core/view.js";
import { securedRoutes } from "../certificates/core/housekeeping.js";
import { acmeState } from "../certificates/name-state.js";
import { routeCertificates } from "../certificates/route-certificates.js";
import {
  type CertificateFinding,
  findFailingCertificates,
  type RouteCertificate,
} from "./core/failing-certificates.js";

export function findCertificateProblems(input: RuleInput): CertificateFinding[] {
  return findFailingCertificates(input, certificatesOfRoutes(input.view, input.nowMs));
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
