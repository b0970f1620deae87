/** What leads to HTTPS: the challenge of ACME, a placeholder for missing certificates, and the redirect. */
import type { RouteTable, ServedRoute } from "../../../shared/model/route-table.js";
import { CHALLENGE_PATH } from "../../../shared/model/router.js";
import { UNHEALTHY } from "./caddy-health.js";
import { SKIP_LOG } from "./caddy-logging.js";
import { type Json, redirect } from "./caddy-responses.js";

/**
 * Answers the HTTP challenge of ACME. The health URL is a path of the same form, so that all other
 * requests skip both with one matcher.
 */
export function challenge({ challengeSuffix }: RouteTable): Json {
  const pattern = `^${CHALLENGE_PATH.replaceAll(".", "\\.")}([\\w-]+)$`;
  const body = `{http.regexp.token.1}.${challengeSuffix}`;
  return {
    match: [{ path_regexp: { name: "token", pattern } }],
    handle: [
      SKIP_LOG,
      { handler: "subroute", routes: [UNHEALTHY] },
      { handler: "static_response", body },
    ],
  };
}

/** No public authority certifies this name. */
const PLACEHOLDER_NAME = "no-certificate-yet.skep.internal";

interface Placeholder {
  /** Parts of Caddy's `apps`, of its app `tls`, and of that app's `certificates`. */
  readonly apps?: Json;
  readonly tls?: Json;
  readonly certificates?: Json;
  readonly policies: readonly Json[];
}

/**
 * A challenge that is redirected to HTTPS needs a handshake before the name has a certificate. Authorities
 * do not verify it, so Caddy issues one itself, with a root that nothing trusts.
 */
export function placeholderFor(secure: readonly ServedRoute[]): Placeholder {
  const sni = hostsOf(secure.filter(({ certificateId }) => certificateId === undefined));
  if (sni.length === 0) return { policies: [] };
  return {
    apps: { pki: { certificate_authorities: { local: { install_trust: false } } } },
    tls: { automation: { policies: [{ issuers: [{ module: "internal" }] }] } },
    certificates: { automate: [PLACEHOLDER_NAME] },
    policies: [{ match: { sni }, fallback_sni: PLACEHOLDER_NAME }],
  };
}

/**
 * Matches a request that a trusted proxy has received over HTTPS. With the PROXY protocol, Caddy
 * decides on trust by the client's address, not by the balancer's. Of several values, only the last
 * one is the proxy's own.
 */
const TLS_HAS_ENDED: Json = {
  vars: { trusted_proxy: ["true"] },
  vars_regexp: { "{http.request.header.X-Forwarded-Proto}": { pattern: "(?i)(^|,) *https$" } },
};

const AS_HTTPS: Json = { handler: "headers", request: { set: { "X-Forwarded-Proto": ["https"] } } };

/** On port 80, these routes redirect to HTTPS, except for a trusted proxy that has ended TLS. */
export function securedOverHttp(
  secure: readonly ServedRoute[],
  { trustedProxies }: RouteTable,
  served: (route: ServedRoute) => Json,
): Json[] {
  const host = hostsOf(secure);
  if (host.length === 0) return [];
  const handle = [redirect("https://{http.request.host}")];
  if (trustedProxies.length === 0) return [{ match: [{ host }], handle }];
  return [
    {
      match: [TLS_HAS_ENDED],
      handle: [AS_HTTPS, { handler: "subroute", routes: secure.map(served) }],
    },
    { match: [{ host, not: [TLS_HAS_ENDED] }], handle },
  ];
}

function hostsOf(routes: readonly ServedRoute[]): string[] {
  return [...new Set(routes.map(({ host }) => host))];
}
