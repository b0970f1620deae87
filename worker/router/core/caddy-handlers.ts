/** The handlers with which Caddy serves one route. */
import type { RouteTarget } from "../../../shared/model/route.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";
import { poolName } from "../../network/dns/core/router-names.js";
import {
  ASSET_WITHOUT_COOKIE,
  choosePool,
  CHOSEN_POOL,
  PROTECT_REPLICA_COOKIE,
  type RouteWithCookie,
  splitsVisitors,
} from "./caddy-affinity.js";
import { otherVersionRoute, tryOtherVersion } from "./caddy-assets.js";
import { LOG_ERROR_RESPONSE, LOG_FAILED_CLIENT, logRoute } from "./caddy-logging.js";
import { proxy, retry, retryRoute, type Upstreams } from "./caddy-proxy.js";
import { answer, type Json, redirect } from "./caddy-responses.js";

/** The handler that runs a route's own directives; undefined if Caddy has refused them. */
export type DirectivesOf = (route: ServedRoute) => Json | undefined;

/** A name with a final dot is the same name, but not for Caddy, nor for most applications. */
export const DROP_FINAL_DOT: Json = {
  match: [{ header: { Host: ["*.", "*.:*"] } }],
  handle: [
    {
      handler: "headers",
      request: { replace: { Host: [{ search_regexp: "\\.(:|$)", replace: "$1" }] } },
    },
  ],
};

export function servedRoute(route: RouteWithCookie, directivesOf: DirectivesOf): Json {
  const { host, path } = route;
  return {
    match: [{ host: [host], ...(path !== "" && { path: [path, `${path}/*`] }) }],
    handle: [logRoute(route), ...handlers(route, directivesOf)],
  };
}

/** The routes that the handlers of `servedRoute` invoke. */
export function namedRoutes(routes: readonly RouteWithCookie[]): Json {
  const named = routes.flatMap((route): [string, Json][] => {
    const { canary, target } = route;
    if (target.kind !== "tasks") return [];
    const own = retryRoute(upstreamsOf(route, target));
    if (canary === undefined) return [own, otherVersionRoute(upstreamsOf(route, target))];
    const choice = { handle: [choosePool(route, canary)] };
    return [own, retryRoute(canariesOf(route, target)), [choiceName(route), choice]];
  });
  return Object.fromEntries(named);
}

/** Directives may be rules of access, so a route is closed without them. */
function handlers(route: RouteWithCookie, directivesOf: DirectivesOf): Json[] {
  const { accounts, directives, path, target } = route;
  const own = directives === undefined ? undefined : directivesOf(route);
  if (target.kind === "closed" || (directives !== undefined && own === undefined))
    return [LOG_FAILED_CLIENT, answer(503, "The configuration of this route has an error.")];
  const isStripped = path !== "" && (target.kind === "redirect" || target.prefix === "stripped");
  const http_basic = { accounts, hash: { algorithm: "bcrypt" }, hash_cache: {} };
  return [
    ...(accounts === undefined ? [] : [{ handler: "authentication", providers: { http_basic } }]),
    ...(own === undefined ? [] : [own]),
    ...(isStripped ? [strip(path)] : []),
    ...(target.kind === "redirect"
      ? [redirect(target.url)]
      : [forwardedHeaders(route, target), LOG_TASK, ...toTasks(route, target)]),
  ];
}

/** For the search for slow tasks, and for the counts of canaries. */
const LOG_TASK: Json = {
  handler: "log_append",
  key: "task",
  value: "{http.reverse_proxy.upstream.host}",
};

type Tasks = Extract<RouteTarget, { kind: "tasks" }>;

/** The proxy can set headers too, but copies all of them to do so. */
function forwardedHeaders({ path }: ServedRoute, { prefix }: Tasks): Json {
  const stripped = prefix === "stripped" && { "X-Forwarded-Prefix": [path] };
  return {
    handler: "headers",
    request: { set: { "X-Real-Ip": ["{http.vars.client_ip}"], ...stripped } },
  };
}

function toTasks(route: RouteWithCookie, target: Tasks): Json[] {
  const { canary, replicaCookie } = route;
  const upstreams = upstreamsOf(route, target);
  const sticky = replicaCookie === undefined ? [] : [PROTECT_REPLICA_COOKIE];
  if (canary === undefined)
    return [...sticky, proxy(upstreams, onNotFound(tryOtherVersion(upstreams)))];
  // An asset that the stable tasks lack may belong to a page of the canaries.
  const routes = [
    { match: [ASSET_WITHOUT_COOKIE], handle: retry(canariesOf(route, target)) },
    { handle: [{ handler: "copy_response" }] },
  ];
  return [
    { handler: "invoke", name: choiceName(route) },
    ...sticky,
    proxy(upstreams, splitsVisitors(canary) ? onNotFound(routes) : {}),
  ];
}

function onNotFound(routes: readonly Json[]): Json {
  return { handle_response: [{ match: { status_code: [404] }, routes }, LOG_ERROR_RESPONSE] };
}

function choiceName({ scheme, serviceId }: ServedRoute): string {
  return `pool ${serviceId} ${scheme}`;
}

function upstreamsOf(route: RouteWithCookie, { port, protocol }: Tasks): Upstreams {
  const { canary, formerPorts = [], replicaCookie: cookie, serviceId } = route;
  const name = poolName(serviceId, canary === undefined ? "main" : CHOSEN_POOL);
  return { name, ports: [port, ...formerPorts].map(String), protocol, cookie };
}

function canariesOf(route: ServedRoute, target: Tasks): Upstreams {
  const { ports, protocol } = upstreamsOf(route, target);
  return { name: poolName(route.serviceId, "canary"), ports, protocol };
}

/**
 * `strip_path_prefix` also merges slashes and resolves dots, as Caddy did to choose the route. That is right
 * only for a path with dots, or with another spelling of the prefix, whose rest may then lack its slash.
 */
function strip(path: string): Json {
  const uri = (pattern: string): Json => ({ vars_regexp: { "{http.request.uri}": { pattern } } });
  const prefix = `(?i)^\\Q${path}\\E`;
  const toSlash = (find: string): Json => ({
    handler: "rewrite",
    path_regexp: [{ find, replace: "/" }],
  });
  const plain = { ...uri(`${prefix}([/?]|$)`), not: [uri("^[^?]*/\\.\\.([/?]|$)")] };
  const routes = [
    { group: "strip", match: [plain], handle: [toSlash(`${prefix}/?`)] },
    { group: "strip", handle: [{ ...toSlash("^/?"), strip_path_prefix: path }] },
  ];
  return { handler: "subroute", routes };
}
