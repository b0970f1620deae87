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
import { onNotFound, otherVersionRoute, tryOtherVersion } from "./caddy-assets.js";
import { COUNT_ATTEMPT_ROUNDS } from "./caddy-h2c.js";
import { LOG_FAILED_CLIENT, logRoute } from "./caddy-logging.js";
import { showMaintenance } from "./caddy-maintenance.js";
import {
  EVENT_STREAM,
  proxy,
  retry,
  retryRoute,
  sharedName,
  sharedUpstreams,
  type Upstreams,
} from "./caddy-proxy.js";
import { answer, type Json, redirect } from "./caddy-responses.js";
import { duringUpdate, versionRoutes } from "./caddy-versions.js";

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
  const { host, maintenanceId, path } = route;
  return {
    match: [{ host: [host], ...(path !== "" && { path: [path, `${path}/*`] }) }],
    handle: [
      ...(maintenanceId === undefined ? [] : [showMaintenance(maintenanceId)]),
      logRoute(route),
      ...handlers(route, directivesOf),
    ],
  };
}

/** The routes that the handlers of `servedRoute` invoke. */
export function namedRoutes(routes: readonly RouteWithCookie[]): Json {
  const named = new Map<string, Json>();
  const kinds = new Set<string>();
  const add = (...entries: (readonly [name: string, route: Json])[]): void => {
    for (const [name, route] of entries) named.set(name, route);
  };
  for (const route of routes) {
    const { canary, maxBodyBytes, target } = route;
    if (maxBodyBytes !== undefined) add(bodyLimitRoute(maxBodyBytes));
    if (target.kind !== "tasks") continue;
    if (canary !== undefined) add([choiceName(route), { handle: [choosePool(route, canary)] }]);
    const own = upstreamsOf(route, target);
    for (const upstreams of [own, withoutTimeout(own)]) {
      if (canary !== undefined) add(retryWithAssets(canariesOf(route, upstreams)));
      if (kinds.has(sharedName("", upstreams))) continue;
      kinds.add(sharedName("", upstreams));
      add(retryWithAssets(upstreams), otherVersionRoute(upstreams));
      if (upstreams.cookie === undefined) add(...versionRoutes(upstreams));
    }
  }
  return Object.fromEntries(named);
}

/**
 * Later attempts look for assets in other versions too, because requests need these attempts just
 * when a version comes or goes.
 */
function retryWithAssets(like: Upstreams): [name: string, route: Json] {
  return retryRoute(like, onNotFound(tryOtherVersion(sharedUpstreams(like))));
}

/** A route whose directives Caddy has refused is closed, because they may restrict access. */
function handlers(route: RouteWithCookie, directivesOf: DirectivesOf): Json[] {
  const { accounts, directives, maxBodyBytes, path, target } = route;
  const own = directives === undefined ? undefined : directivesOf(route);
  if (target.kind === "closed" || (directives !== undefined && own === undefined))
    return [LOG_FAILED_CLIENT, answer(503, "The configuration of this route has an error.")];
  const isStripped = path !== "" && (target.kind === "redirect" || target.prefix === "stripped");
  const steps: Json[] = [];
  if (accounts !== undefined) {
    const basic = { accounts, hash: { algorithm: "bcrypt" }, hash_cache: {} };
    steps.push({ handler: "authentication", providers: { http_basic: basic } });
  }
  if (maxBodyBytes !== undefined) steps.push(limitBody(maxBodyBytes));
  if (own !== undefined) steps.push(own);
  if (isStripped) steps.push(strip(path));
  if (target.kind === "redirect") return [...steps, redirect(target.url)];
  return [...steps, forwardedHeaders(route, target), LOG_TASK, ...toTasks(route, target)];
}

/**
 * Logs the task's address, from which `skepd` finds slow tasks and counts the canaries' requests.
 */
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
  const { canary, replicaCookie, timeoutMs } = route;
  const upstreams = upstreamsOf(route, target);
  const before: Json[] = [];
  if (target.protocol === "h2c") before.push(COUNT_ATTEMPT_ROUNDS);
  if (canary !== undefined) before.push({ handler: "invoke", name: choiceName(route) });
  if (replicaCookie !== undefined) before.push(PROTECT_REPLICA_COOKIE);
  if (timeoutMs === undefined) return [...before, proxyOf(route, upstreams)];
  // Streams have no time limit, because many servers begin the response of a stream only with its
  // first message.
  const routes = [
    {
      match: [EVENT_STREAM, { protocol: "grpc" }],
      handle: [proxyOf(route, withoutTimeout(upstreams))],
    },
    { handle: [proxyOf(route, upstreams)] },
  ];
  return [...before, { handler: "subroute", routes }];
}

function proxyOf(route: ServedRoute, upstreams: Upstreams): Json {
  const { canary } = route;
  // A sticky visitor stays with a replica, and so with its version.
  const onFailure = upstreams.cookie === undefined ? [duringUpdate(route, upstreams)] : [];
  if (canary === undefined)
    return proxy(upstreams, onNotFound(tryOtherVersion(upstreams)), onFailure);
  // An asset that the stable tasks lack may belong to a page of the canaries.
  const routes = [
    { match: [ASSET_WITHOUT_COOKIE], handle: retry(canariesOf(route, upstreams)) },
    { handle: [{ handler: "copy_response" }] },
  ];
  return proxy(upstreams, splitsVisitors(canary) ? onNotFound(routes) : {}, onFailure);
}

function withoutTimeout(upstreams: Upstreams): Upstreams {
  return { ...upstreams, timeoutMs: undefined };
}

function choiceName({ scheme, serviceId }: ServedRoute): string {
  return `pool ${serviceId} ${scheme}`;
}

function upstreamsOf(route: RouteWithCookie, { port, protocol }: Tasks): Upstreams {
  const { canary, formerPorts = [], replicaCookie: cookie, serviceId, timeoutMs } = route;
  const name = poolName(serviceId, canary === undefined ? "main" : CHOSEN_POOL);
  return { name, ports: [port, ...formerPorts].map(String), protocol, cookie, timeoutMs };
}

function canariesOf({ serviceId }: ServedRoute, upstreams: Upstreams): Upstreams {
  return { ...upstreams, name: poolName(serviceId, "canary"), cookie: undefined };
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

const CONTENT_LENGTH = "{http.request.header.Content-Length}";

function limitBody(maxBytes: number): Json {
  return { handler: "invoke", name: bodyLimitRouteName(maxBytes) };
}

/** A body that announces its size reaches no task. Any other body is cut off at the limit. */
function bodyLimitRoute(maxBytes: number): [name: string, route: Json] {
  const isTooLarge = {
    expression: `${CONTENT_LENGTH} != "" && double(${CONTENT_LENGTH}) > ${maxBytes}.0`,
  };
  const routes = [
    { match: [isTooLarge], handle: [answer(413, "The body of this request is too large.")] },
    { handle: [{ handler: "request_body", max_size: maxBytes }] },
  ];
  return [bodyLimitRouteName(maxBytes), { handle: [{ handler: "subroute", routes }] }];
}

function bodyLimitRouteName(maxBytes: number): string {
  return `limit body ${maxBytes}`;
}
