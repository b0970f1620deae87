/** The handlers with which Caddy serves one route. */
import { DAY_MS } from "../../../shared/core/time.js";
import type { RoutedTask } from "../../../shared/model/node-networks.js";
import type { RouteTarget } from "../../../shared/model/route.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";
import { poolName, ROUTER_RESOLVER } from "../../network/dns/core/router-names.js";
import { answer, type Json, redirect } from "./caddy-responses.js";

/** The handler that runs a route's own directives; undefined if Caddy has refused them. */
export type DirectivesOf = (route: ServedRoute) => Json | undefined;

/** For so long, Caddy keeps the addresses of a service's tasks. */
export const REFRESH_MS = 250;

const UUID_PREFIXES = 0x10000;
/** With two ports, each attempt has an even chance. */
const RETRIES_AFTER_RELOAD = 30;

export function servedRoute(route: ServedRoute, directivesOf: DirectivesOf): Json {
  const { host, path } = route;
  return {
    match: [{ host: [host], ...(path !== "" && { path: [path, `${path}/*`] }) }],
    handle: handlers(route, directivesOf),
  };
}

/** Directives may be rules of access, so a route is closed without them. */
function handlers(route: ServedRoute, directivesOf: DirectivesOf): Json[] {
  const { accounts, directives, path, target } = route;
  const own = directives === undefined ? undefined : directivesOf(route);
  if (target.kind === "closed" || (directives !== undefined && own === undefined))
    return [answer(503, "The configuration of this route has an error.")];
  const isStripped = path !== "" && (target.kind === "redirect" || target.prefix === "stripped");
  const http_basic = { accounts, hash: { algorithm: "bcrypt" }, hash_cache: {} };
  return [
    ...(accounts === undefined ? [] : [{ handler: "authentication", providers: { http_basic } }]),
    ...(own === undefined ? [] : [own]),
    ...(isStripped ? [strip(path)] : []),
    ...(target.kind === "redirect"
      ? [redirect(target.url)]
      : [forwardedHeaders(route, target), ...toTasks(route, target)]),
  ];
}

type Tasks = Extract<RouteTarget, { kind: "tasks" }>;

/** The proxy can set headers too, but copies all of them to do so. */
function forwardedHeaders({ path }: ServedRoute, { prefix }: Tasks): Json {
  const stripped = prefix === "stripped" && { "X-Forwarded-Prefix": [path] };
  return {
    handler: "headers",
    request: { set: { "X-Real-Ip": ["{http.vars.client_ip}"], ...stripped } },
  };
}

function toTasks(route: ServedRoute, target: Tasks): Json[] {
  const main = proxy(route, target, "main");
  if (route.canary === undefined) return [main];
  const { header, share = 0 } = route.canary;
  // The id of a request is random, and begins with four hexadecimal digits.
  const below = Math.round((share / 100) * UUID_PREFIXES);
  const bound = below === UUID_PREFIXES ? "g" : below.toString(16).padStart(4, "0");
  const match = [
    ...(header === undefined ? [] : [{ header: { [header.name]: [header.value] } }]),
    ...(share === 0 ? [] : [{ expression: `string({http.request.uuid}) < "${bound}"` }]),
  ];
  const chosen = match.length === 0 ? [] : [{ match, handle: [proxy(route, target, "canary")] }];
  return [
    { handler: "log_append", key: "task", value: "{http.reverse_proxy.upstream.host}" },
    { handler: "subroute", routes: [...chosen, { handle: [main] }] },
  ];
}

function proxy(
  { formerPorts = [], serviceId }: ServedRoute,
  target: Tasks,
  pool: RoutedTask["pool"],
): Json {
  // A task refuses the port of another revision, and Caddy then tries the next address.
  const sources = [target.port, ...formerPorts].map((port) => ({
    source: "a",
    name: `${poolName(serviceId, pool)}.`,
    port: String(port),
    refresh: `${REFRESH_MS}ms`,
    resolver: { addresses: [ROUTER_RESOLVER] },
    versions: { ipv4: true, ipv6: false },
  }));
  const handler = {
    handler: "reverse_proxy",
    dynamic_upstreams: sources.length === 1 ? sources[0] : { source: "multi", sources },
    // This outlasts the detection of a lost host. Caddy repeats only GET, and what it has not sent.
    load_balancing: {
      selection_policy: { policy: "round_robin" },
      try_duration: "5s",
      try_interval: sources.length === 1 ? "100ms" : "10ms",
    },
    transport: {
      protocol: "http",
      dial_timeout: "1s",
      // Servers close idle connections after 2 s or more, and a request that meets that moment is lost.
      keep_alive: { idle_timeout: "1500ms" },
      ...(target.protocol === "h2c" && { versions: ["h2c", "2"] }),
    },
    // Otherwise a reload closes all WebSockets.
    stream_close_delay: `${365 * DAY_MS}ms`,
  };
  return sources.length === 1 ? handler : outlastingReload(handler);
}

/**
 * A reload fails the requests that pause between two attempts, as many do while a route has several ports.
 * No task has received a request whose connection was refused, so it gets more attempts, without pauses.
 */
function outlastingReload(handler: Json): Json {
  const load_balancing = { selection_policy: { policy: "random" }, retries: RETRIES_AFTER_RELOAD };
  const refused = { "{http.error.message}": { pattern: "^dial .*connection refused$" } };
  const failure = { status_code: "{http.error.status_code}", error: "{http.error.message}" };
  return {
    handler: "subroute",
    routes: [{ handle: [handler] }],
    errors: {
      routes: [
        { match: [{ vars_regexp: refused }], handle: [{ ...handler, load_balancing }] },
        { handle: [{ handler: "error", ...failure }] },
      ],
    },
  };
}

/** Caddy matches the cleaned path and strips the one that was sent, so the rest may lack its slash. */
function strip(path: string): Json {
  return {
    handler: "rewrite",
    strip_path_prefix: path,
    path_regexp: [{ find: "^/?", replace: "/" }],
  };
}
