/**
 * Translates the route table to Caddy's JSON configuration. The result has no address of a task, and is the
 * same for the same routes, so that Caddy reloads only when they change.
 */
import { longestPathFirst } from "../../../shared/model/route.js";
import type { RouteTable, ServedRoute } from "../../../shared/model/route-table.js";
import { HTTP_PORT, HTTPS_PORT, ROUTER_FOLDER } from "../../../shared/model/router.js";
import { withReplicaCookies } from "./caddy-affinity.js";
import { ERROR_PAGES } from "./caddy-errors.js";
import { type DirectivesOf, DROP_FINAL_DOT, namedRoutes, servedRoute } from "./caddy-handlers.js";
import { challenge, placeholderFor, securedOverHttp } from "./caddy-https.js";
import { logAccess, logFailure, logging, SERVER_LOGS } from "./caddy-logging.js";
import { maintenanceRoutes } from "./caddy-maintenance.js";
import { COUNT_STREAMS_APART } from "./caddy-proxy.js";
import { answer, type Json } from "./caddy-responses.js";

/** While this file exists in the router's folder, clients are asked to reconnect. */
export const RELOADING = "reloading";

export function caddyConfig(table: RouteTable, directivesOf: DirectivesOf): Json {
  const routes = withReplicaCookies(table.routes).toSorted(mostSpecificFirst);
  const secure = routes.filter(({ scheme }) => scheme === "https");
  const served = (route: ServedRoute): Json => servedRoute(route, directivesOf);
  const overHttp = (group: readonly ServedRoute[]): Json[] => {
    const plain = group.filter(({ scheme }) => scheme === "http");
    const secured = group.filter(({ scheme }) => scheme === "https");
    return [...plain.map(served), ...securedOverHttp(secured, table, served)];
  };
  const exactNames = overHttp(routes.filter((route) => !isWildcard(route)));
  const wildcards = overHttp(routes.filter(isWildcard));
  const placeholder = placeholderFor(secure);
  const certificates = table.certificates.map(({ chainPem, id, keyPem }) => ({
    certificate: chainPem,
    key: keyPem,
    tags: [id],
  }));
  return {
    admin: { config: { persist: false } },
    logging: logging(table),
    apps: {
      ...placeholder.apps,
      tls: {
        ...placeholder.tls,
        certificates: { load_pem: certificates, ...placeholder.certificates },
        disable_ocsp_stapling: true,
        disable_storage_clean: true,
      },
      http: {
        servers: {
          http: server(HTTP_PORT, table, [challenge(table), ...exactNames, ...wildcards]),
          https: {
            ...server(HTTPS_PORT, table, [challenge(table), ...secure.map(served)]),
            // The last policy makes the port speak TLS before the first route.
            tls_connection_policies: [...connectionPolicies(secure), ...placeholder.policies, {}],
          },
        },
      },
    },
  };
}

/** If Caddy's error for `probeConfig` begins with this text, only the listener has failed. */
export const PROBE_PASSED = "http app module: start: listening on";

/**
 * Caddy finds some errors, such as those in regular expressions, only when it loads a handler. This
 * configuration has the handler and a listener that cannot exist, so its load fails in any case, and
 * changes nothing.
 */
export function probeConfig(handler: Json): Json {
  const probe = { listen: ["unix//dev/null/probe"], routes: [{ handle: [handler] }] };
  return { admin: { config: { persist: false } }, apps: { http: { servers: { probe } } } };
}

function isWildcard({ host }: ServedRoute): boolean {
  return host.startsWith("*");
}

function mostSpecificFirst(a: ServedRoute, b: ServedRoute): number {
  if (isWildcard(a) !== isWildcard(b)) return isWildcard(a) ? 1 : -1;
  return longestPathFirst(a, b);
}

function server(port: number, table: RouteTable, routes: Json[]): Json {
  const { routes: all, trustedProxies } = table;
  const proxyProtocol = {
    wrapper: "proxy_protocol",
    allow: trustedProxies,
    fallback_policy: "SKIP",
  };
  return {
    listen: [`:${port}`],
    protocols: ["h1", "h2"],
    automatic_https: { disable: true },
    routes: [
      ...logAccess(table),
      RECONNECT,
      DROP_FINAL_DOT,
      COUNT_STREAMS_APART,
      ...routes,
      { handle: [answer(404, "No route leads here.")] },
    ],
    named_routes: { ...namedRoutes(withReplicaCookies(all)), ...maintenanceRoutes(table) },
    errors: { routes: [logFailure(table), ...ERROR_PAGES] },
    ...(trustedProxies.length > 0 && {
      trusted_proxies: { source: "static", ranges: trustedProxies },
      trusted_proxies_strict: 1,
      listener_wrappers: [proxyProtocol, ...(port === HTTPS_PORT ? [{ wrapper: "tls" }] : [])],
    }),
    logs: SERVER_LOGS,
  };
}

/**
 * Asks clients to close their connection before a reload. A reload closes idle connections, and a
 * client of HTTP/1.1 loses a request that it sends just then.
 */
const RECONNECT: Json = {
  match: [
    allInOrder([
      { protocol: "http/1.1", header: { Upgrade: null } },
      // Looking for the file costs a system call, so the protocol is checked first.
      { file: { root: ROUTER_FOLDER, try_files: [`/${RELOADING}`] } },
    ]),
  ],
  handle: [{ handler: "headers", response: { set: { Connection: ["close"] } } }],
};

/** Caddy tries the matchers of one set in a random order, but the sets of `not` from first to last. */
function allInOrder(sets: readonly Json[]): Json {
  return { not: sets.map((set) => ({ not: [set] })) };
}

/** Chooses the certificate of each name explicitly, because several certificates may cover it. */
function connectionPolicies(routes: readonly ServedRoute[]): Json[] {
  const byHost = new Map(routes.map(({ certificateId, host }) => [host, certificateId]));
  const policies = new Map<string, { match: { sni: string[] }; certificate_selection: Json }>();
  for (const [host, id] of byHost) {
    if (id === undefined) continue;
    const key = host.startsWith("*") ? host : id;
    const policy = policies.get(key) ?? {
      match: { sni: [] },
      certificate_selection: { any_tag: [id] },
    };
    policy.match.sni.push(host);
    policies.set(key, policy);
  }
  return [...policies.values()];
}
