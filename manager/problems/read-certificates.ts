/** Reads the certificates in the state for the rules. Each is parsed only once. */
import { X509Certificate } from "node:crypto";

import type { Authority } from "../../shared/model/cluster.js";
import { securedRoutes } from "../routes/certificates/core/housekeeping.js";
import { acmeState } from "../routes/certificates/name-state.js";
import { routeCertificates } from "../routes/certificates/route-certificates.js";
import type { StoreView } from "../store/core/view.js";
import type { CertificateInput, RouteCertificate } from "./core/certificate-input.js";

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
