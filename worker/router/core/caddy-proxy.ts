/**
 * Sends a request to a task, and decides what follows a failure.
 *
 * Only the first attempt uses a kept connection. If that breaks, Go repeats a GET by itself, and reports
 * only the last error: a task that the request has crashed seems to have refused it. Later attempts have
 * new connections, so their errors tell whether the request was sent, and they end once it was.
 */
import { DAY_MS } from "../../../shared/core/time.js";
import { preferredName, ROUTER_RESOLVER } from "../../network/dns/core/router-names.js";
import { onError, RETHROW } from "./caddy-errors.js";
import { LOG_ERROR_RESPONSE } from "./caddy-logging.js";
import type { Json } from "./caddy-responses.js";

/** For so long, Caddy keeps the addresses of a service's tasks. */
export const REFRESH_MS = 250;

/** With two ports, each attempt has an even chance. */
const RETRIES_AFTER_RELOAD = 30;

export interface Upstreams {
  /** In the router's DNS. */
  readonly name: string;
  /** A task refuses the port of another revision, and Caddy then tries the next address. */
  readonly ports: readonly string[];
  readonly protocol: "http" | "h2c";
  /** The name of the cookie that keeps a visitor with one task. */
  readonly cookie?: string | undefined;
}

const failedWith = (pattern: string): Json => ({
  vars_regexp: { "{http.error.message}": { pattern } },
});
const UNSENT = failedWith("^dial |^no upstreams available$");
const REFUSED = failedWith("^dial .*connection refused$");
/** A body can be read only once. */
export const REPEATABLE = {
  method: ["GET", "HEAD"],
  header: { "Transfer-Encoding": null },
  vars: { "{http.request.header.Content-Length}": ["", "0"] },
};
/** One nanosecond. Without a duration, Caddy closes the request's body when a connection fails. */
const ONCE = { try_duration: 1 };

/**
 * Caddy counts the requests under way by the text of a task's address. A task with many open streams is not
 * busy, and a new one without any must not get all requests. So streams have a zero in front of the port.
 */
export const COUNT_STREAMS_APART: Json = {
  match: [{ header: { Upgrade: ["*"] } }, { header: { Accept: ["text/event-stream"] } }],
  handle: [{ handler: "vars", stream: "0" }],
};

/** @param more settings of the first attempt */
export function proxy(upstreams: Upstreams, more: Json = {}): Json {
  const { cookie, name, ports } = upstreams;
  const preferred = {
    ...upstreams,
    name: preferredName(name),
    ports: ports.map((port) => `{http.vars.stream}${port}`),
  };
  // A port that a task refuses has no requests under way.
  const policy = ports.length === 1 ? "least_conn" : "random";
  const first = {
    // Servers close idle connections after 2 s or more, and a request that meets that moment is lost.
    // A sticky visitor's cookie stands for the text of an address, and the visitor stays with a slow task.
    ...reverseProxy(cookie === undefined ? preferred : upstreams, { idle_timeout: "1500ms" }),
    load_balancing: { ...ONCE, selection_policy: selection(upstreams, policy) },
    // Failures are only noted for the second attempt: no request may take a task out of service.
    health_checks: { passive: { fail_duration: "1s", max_fails: 1e9 } },
    ...more,
  };
  const errors = { routes: [{ handle: retry(upstreams) }] };
  return { handler: "subroute", routes: [{ handle: [first] }], errors };
}

/** Calls the route of `retryRoute`. */
export function retry(upstreams: Upstreams): Json[] {
  return [
    { handler: "vars", tasks: upstreams.name, ...portVariables(upstreams) },
    { handler: "invoke", name: retryName(upstreams) },
  ];
}

/** The later attempts. Similar routes share them, because proxies take most of the time of a reload. */
export function retryRoute(like: Upstreams): [name: string, route: Json] {
  const { cookie } = like;
  const ports = variablePorts(like);
  const attempts = (limits: Json): Json => ({
    ...reverseProxy({ ...like, name: "{http.vars.tasks}", ports }, { enabled: false }),
    // `retry_match` chooses the requests that are repeated although they were sent: none.
    load_balancing: {
      ...limits,
      selection_policy: selection(like, "random"),
      retry_match: [{ not: [{}] }],
    },
  });
  // It avoids the task that has failed, unless the visitor belongs there.
  const second = {
    ...attempts(ONCE),
    ...(cookie === undefined && { health_checks: { passive: { max_fails: 1 } } }),
  };
  // This outlasts the detection of a lost host.
  const waiting = attempts({ try_duration: "5s", try_interval: pauseOf(like) });
  // A reload fails the requests that pause between two attempts, as many do while a route has several ports.
  const unpaused = attempts({ retries: RETRIES_AFTER_RELOAD });
  const rest = [
    ...(cookie === undefined ? [] : [withoutCookie(cookie)]),
    ports.length === 1 ? waiting : onError([waiting], REFUSED, [unpaused]),
  ];
  const routes = [
    { match: [UNSENT, REPEATABLE], handle: [onError([second], UNSENT, rest)] },
    RETHROW,
  ];
  return [retryName(like), { handle: [{ handler: "subroute", routes }] }];
}

/** Passes the ports to a shared route, which reads them with `variablePorts`. */
export function portVariables({ ports }: Upstreams): Json {
  return Object.fromEntries(ports.map((port, at) => [`port${at}`, port]));
}

export function variablePorts({ ports }: Upstreams): string[] {
  return ports.map((_, at) => `{http.vars.port${at}}`);
}

function retryName({ cookie = "any", ports, protocol }: Upstreams): string {
  return `retry ${protocol} ${ports.length} ${cookie}`;
}

/** Each attempt adds a cookie to the response, and proxies in front limit the size of headers. */
function pauseOf({ cookie, ports }: Upstreams): string {
  if (cookie !== undefined) return "250ms";
  return ports.length === 1 ? "100ms" : "10ms";
}

function selection({ cookie }: Upstreams, policy: "least_conn" | "random"): Json {
  return cookie === undefined
    ? { policy }
    : { policy: "cookie", name: cookie, fallback: { policy } };
}

function withoutCookie(name: string): Json {
  const Cookie = [{ search_regexp: `\\Q${name}\\E=\\w*(; *)?`, replace: "" }];
  return { handler: "headers", request: { replace: { Cookie } } };
}

export function reverseProxy(
  { name, ports, protocol }: Upstreams,
  keep_alive: Json,
  refreshMs = REFRESH_MS,
): Json {
  const sources = ports.map((port) => ({
    source: "a",
    name: `${name}.`,
    port,
    refresh: `${refreshMs}ms`,
    resolver: { addresses: [ROUTER_RESOLVER] },
    versions: { ipv4: true, ipv6: false },
  }));
  return {
    handler: "reverse_proxy",
    handle_response: [LOG_ERROR_RESPONSE],
    dynamic_upstreams: sources.length === 1 ? sources[0] : { source: "multi", sources },
    transport: {
      protocol: "http",
      dial_timeout: "1s",
      keep_alive,
      ...(protocol === "h2c" && { versions: ["h2c", "2"] }),
    },
    // Otherwise a reload closes all WebSockets.
    stream_close_delay: `${365 * DAY_MS}ms`,
  };
}
