/**
 * Caddy's two logs: a short line for each request in a file, which `skepd` counts, and the container's output.
 *
 * Caddy encodes each request for every log, even for one that then drops the line. So there is no third log,
 * both omit the field `request`, and handlers add the details only to the lines that people read.
 */
import { routeAddress } from "../../../shared/model/route.js";
import type { RouteTable, ServedRoute } from "../../../shared/model/route-table.js";
import { ROUTER_FOLDER } from "../../../shared/model/router.js";
import { SERVER_ERROR } from "./caddy-errors.js";
import type { Json } from "./caddy-responses.js";

/** The file in the router's folder to which Caddy logs the requests that `skepd` counts. */
export const REQUEST_LOG = "requests.log";

const ACCESS_LOGGER = "http.log.access";

/** Viewers can read the output, so it has no query, cookie or other header that may have a token. */
const DETAILS = {
  client: "{http.vars.client_ip}",
  method: "{http.request.method}",
  host: "{http.request.host}",
  path: "{http.request.uri.path}",
  protocol: "{http.request.proto}",
  user_agent: "{http.request.header.User-Agent}",
};
const ADD_DETAILS = Object.entries(DETAILS).map(([key, value]) => append(key, value));

/**
 * Only server errors have this field, because it would slow every request. Behind a trusted proxy, it has
 * the address that the proxy has forwarded.
 */
export const LOG_FAILED_CLIENT = append("failed_client", DETAILS.client);

/** An entry for a proxy's `handle_response`, which logs the client if a task answers with 5xx. */
export const LOG_ERROR_RESPONSE: Json = {
  match: { status_code: [5] },
  routes: [{ handle: [LOG_FAILED_CLIENT, { handler: "copy_response" }] }],
};

/** The file has only a hash of the client. A client of IPv6 can use any address of its /64 network. */
const CLIENT_NETWORK = { failed_client: { filter: "ip_mask", ipv4_cidr: 32, ipv6_cidr: 64 } };
const CLIENT_HASH = { failed_client: { filter: "hash" } };

/** The `logs` of a server. */
export const SERVER_LOGS: Json = { default_logger_name: "request" };

/** Keeps a request out of the logs, as for health checks and ACME challenges. */
export const SKIP_LOG: Json = { handler: "vars", log_skip: true };

export function logging({ hasAccessLog }: RouteTable): Json {
  const omitted = ["request", "resp_headers", "user_id"];
  const output = {
    // The failures of proxies are logged by `logFailure`, and `tls` warns of each health check.
    exclude: [
      "admin.api",
      "http.handlers.reverse_proxy",
      "tls",
      ...(hasAccessLog ? [] : [`${ACCESS_LOGGER}.request`]),
    ],
    encoder: filtered(without([...omitted, "failed_client"]), { format: "json" }),
  };
  const uncounted = [...omitted, "bytes_read", "size", "error", ...Object.keys(DETAILS)];
  const shortJson = { format: "json", level_key: "", message_key: "", name_key: "", time_key: "" };
  const counted = {
    include: [ACCESS_LOGGER],
    // A file never blocks Caddy, as a socket would while `skepd` does not read.
    writer: {
      output: "file",
      filename: `${ROUTER_FOLDER}/${REQUEST_LOG}`,
      roll_size_mb: 4,
      roll_keep: 1,
      roll_gzip: false,
    },
    encoder: filtered(
      { ...without(uncounted), ...CLIENT_NETWORK },
      filtered(CLIENT_HASH, shortJson),
    ),
  };
  return { logs: { default: output, counted } };
}

/** Logs the route's address. Only the maintenance page precedes this handler in a route. */
export function logRoute(route: ServedRoute): Json {
  return append("route", routeAddress(route));
}

/**
 * Adds the details of each request if the access log is on. These routes come first in a server.
 */
export function logAccess({ hasAccessLog }: RouteTable): Json[] {
  return hasAccessLog ? [{ handle: ADD_DETAILS }] : [];
}

/**
 * Logs a server error with its details, because Caddy logs an error that has a page only at the
 * debug level. This must be the first of a server's routes for errors.
 */
export function logFailure({ hasAccessLog }: RouteTable): Json {
  return {
    match: [SERVER_ERROR],
    handle: [
      { handler: "vars", access_logger_names: ["failure"] },
      ...(hasAccessLog ? [] : ADD_DETAILS),
      LOG_FAILED_CLIENT,
      append("error", "{http.error.message}"),
    ],
  };
}

/** Without `early`, the field is missing if the client leaves during the response. */
function append(key: string, value: string): Json {
  return { handler: "log_append", key, value, early: true };
}

function without(names: readonly string[]): Json {
  return Object.fromEntries(names.map((name) => [name, { filter: "delete" }]));
}

/** An encoder applies one filter to each field, and passes the result on to `wrap`. */
function filtered(fields: Json, wrap: Json): Json {
  return { format: "filter", fields, wrap };
}
