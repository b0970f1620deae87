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
import {
  countRounds,
  KEPT_CONNECTIONS_MAX,
  limitedRounds,
  RESET_ROUNDS,
  type RoundCounter,
  ROUNDS_MAX,
  TOO_MANY_ROUNDS,
} from "./caddy-h2c.js";
import { LOG_ERROR_RESPONSE } from "./caddy-logging.js";
import type { Json } from "./caddy-responses.js";

/** Caddy caches the addresses of a service's tasks for this long. */
export const REFRESH_MS = 250;

/**
 * How often a request is retried without a pause. With two ports, each attempt has an even chance.
 */
const RETRIES_AFTER_RELOAD = 30;
/**
 * How long a request waits for a reachable task. It is longer than the detection of a lost host.
 */
const WAIT_MS = 5_000;

export interface Upstreams {
  /** The name under which the router's DNS lists the tasks. */
  readonly name: string;
  /** A task refuses the port of another revision, and Caddy then tries the next address. */
  readonly ports: readonly string[];
  readonly protocol: "http" | "h2c";
  /** The name of the cookie that keeps a visitor with one task. */
  readonly cookie?: string | undefined;
  /** The time from the end of a request until its response begins. */
  readonly timeoutMs?: number | undefined;
}

const failedWith = (pattern: string): Json => ({
  vars_regexp: { "{http.error.message}": { pattern } },
});
const UNSENT = failedWith("^dial |^no upstreams available$");
const REFUSED = failedWith("^dial .*connection refused$");
/** The task may still be working on the request, or has had it several times. */
const GIVEN_UP = failedWith(`timeout awaiting response headers|${TOO_MANY_ROUNDS}`);
/**
 * Matches the requests that may be sent again. They have no body, since a body can be read only
 * once.
 */
export const REPEATABLE = {
  method: ["GET", "HEAD"],
  header: { "Transfer-Encoding": null },
  vars: { "{http.request.header.Content-Length}": ["", "0"] },
};
/**
 * Allows a single attempt, with a duration of one nanosecond. If there were no duration, Caddy
 * would close the request's body when a connection fails.
 */
const ONCE = { try_duration: 1 };

export const EVENT_STREAM: Json = { header: { Accept: ["text/event-stream*"] } };

/**
 * Caddy counts the requests under way by the text of a task's address. A task with many open streams is not
 * busy, and a new one without any must not get all requests. So streams have a zero in front of the port.
 */
export const COUNT_STREAMS_APART: Json = {
  match: [{ header: { Upgrade: ["*"] } }, EVENT_STREAM],
  handle: [{ handler: "vars", stream: "0" }],
};

/**
 * @param more settings of the first attempt
 * @param onFailure routes that take precedence over the later attempts
 */
export function proxy(upstreams: Upstreams, more: Json, onFailure: readonly Json[] = []): Json {
  const { cookie, name } = upstreams;
  // A sticky visitor's cookie stands for the text of an address, and the visitor stays with a slow task.
  const first = cookie === undefined ? countedApart(preferredName(name), upstreams) : upstreams;
  return withRetry({ ...firstAttempt(first), ...more }, upstreams, onFailure);
}

/** Tries the tasks of one version. Only after their failure does the request go to any version. */
export function versionProxy(name: string, upstreams: Upstreams, more: Json): Json {
  const first = countedApart(name, upstreams);
  if (upstreams.ports.length === 1)
    return withRetry({ ...firstAttempt(first), ...more }, upstreams);
  // The version has only one of the ports.
  const attempts = laterAttempts(first, { retries: RETRIES_AFTER_RELOAD });
  return withRetry({ ...attempts, ...more }, upstreams);
}

/** Calls the route of `retryRoute`. */
export function retry(upstreams: Upstreams): Json[] {
  return [
    { handler: "vars", ...upstreamVariables(upstreams) },
    { handler: "invoke", name: sharedName("retry", upstreams) },
  ];
}

/**
 * The later attempts. Similar routes share them, because proxies take most of the time of a reload.
 * @param more settings of each attempt
 */
export function retryRoute(like: Upstreams, more: Json): [name: string, route: Json] {
  const upstreams = sharedUpstreams(like);
  const { cookie, ports, protocol } = upstreams;
  const attempts = (limits: Json, counter?: RoundCounter): Json => ({
    ...laterAttempts(upstreams, limits, counter),
    ...more,
  });
  // The second attempt avoids the task that has failed, unless a sticky visitor belongs there.
  const second = {
    ...attempts(ONCE),
    ...(cookie === undefined && { health_checks: { passive: { max_fails: 1 } } }),
  };
  const pauseMs = pauseMsOf(like);
  const rounds = WAIT_MS / pauseMs + RETRIES_AFTER_RELOAD + ROUNDS_MAX;
  const pauses = { try_duration: `${WAIT_MS}ms`, try_interval: `${pauseMs}ms` };
  const waiting = attempts(pauses, "waiting");
  // A reload fails the requests that pause between two attempts, as many do while a route has several ports.
  const unpaused = attempts({ retries: RETRIES_AFTER_RELOAD }, "waiting");
  const rest = [
    ...(cookie === undefined ? [] : [withoutCookie(cookie)]),
    ...(protocol === "h2c" ? [countRounds("waiting", rounds)] : []),
    ports.length === 1 ? waiting : onError([waiting], REFUSED, [unpaused]),
  ];
  const routes = [
    {
      match: [UNSENT, { ...REPEATABLE, not: [GIVEN_UP] }],
      handle: [onError([second], UNSENT, rest)],
    },
    RETHROW,
  ];
  return [sharedName("retry", like), { handle: [{ handler: "subroute", routes }] }];
}

/** Passes the upstreams to a shared route, which reads them with `sharedUpstreams`. */
export function upstreamVariables({ name, ports, protocol }: Upstreams): Json {
  return {
    tasks: name,
    ...Object.fromEntries(ports.map((port, index) => [`port${index}`, port])),
    ...(protocol === "h2c" && RESET_ROUNDS),
  };
}

export function sharedUpstreams(like: Upstreams): Upstreams {
  const ports = like.ports.map((_, index) => `{http.vars.port${index}}`);
  return { ...like, name: "{http.vars.tasks}", ports };
}

/** Names a shared route. The name contains each setting that variables cannot pass to the route. */
export function sharedName(purpose: string, upstreams: Upstreams): string {
  const { cookie = "any", ports, protocol, timeoutMs = 0 } = upstreams;
  return `${purpose} ${protocol} ${ports.length} ${cookie} ${timeoutMs}`;
}

function countedApart(name: string, upstreams: Upstreams): Upstreams {
  return { ...upstreams, name, ports: upstreams.ports.map((port) => `{http.vars.stream}${port}`) };
}

function firstAttempt(upstreams: Upstreams): Json {
  // With several ports, `least_conn` would prefer a port that a task refuses: it has no requests.
  const policy = upstreams.ports.length === 1 ? "least_conn" : "random";
  const keepAlive = {
    // Servers close idle connections after 2 s or more, and a request that meets that moment is lost.
    idle_timeout: "1500ms",
    ...(upstreams.protocol === "h2c" && { max_idle_conns: KEPT_CONNECTIONS_MAX }),
  };
  return {
    ...reverseProxy(upstreams, { keepAlive }),
    load_balancing: { ...ONCE, selection_policy: selection(upstreams, policy) },
    // Failures are only noted for the second attempt: no request may take a task out of service.
    health_checks: { passive: { fail_duration: "1s", max_fails: 1e9 } },
  };
}

function laterAttempts(upstreams: Upstreams, limits: Json, rounds?: RoundCounter): Json {
  return {
    ...reverseProxy(upstreams, { rounds }),
    // `retry_match` chooses the requests that are repeated although they were sent: none.
    load_balancing: {
      ...limits,
      selection_policy: selection(upstreams, "random"),
      retry_match: [{ not: [{}] }],
    },
  };
}

function withRetry(first: Json, upstreams: Upstreams, onFailure: readonly Json[] = []): Json {
  const errors = { routes: [...onFailure, { handle: retry(upstreams) }] };
  return { handler: "subroute", routes: [{ handle: [first] }], errors };
}

/**
 * A sticky route makes fewer attempts, because each adds a cookie to the response, and proxies in
 * front limit the size of headers.
 */
function pauseMsOf({ cookie, ports }: Upstreams): number {
  if (cookie !== undefined) return 250;
  return ports.length === 1 ? 100 : 10;
}

function selection({ cookie }: Upstreams, policy: "least_conn" | "random"): Json {
  return cookie === undefined
    ? { policy }
    : { policy: "cookie", name: cookie, fallback: { policy } };
}

function withoutCookie(name: string): Json {
  const removal = [{ search_regexp: `\\Q${name}\\E=\\w*(; *)?`, replace: "" }];
  return { handler: "headers", request: { replace: { Cookie: removal } } };
}

interface Connections {
  /** By default, each request has a new connection. */
  readonly keepAlive?: Json;
  readonly refreshMs?: number;
  readonly rounds?: RoundCounter | undefined;
}

export function reverseProxy(
  { name, ports, protocol, timeoutMs }: Upstreams,
  { keepAlive = { enabled: false }, refreshMs = REFRESH_MS, rounds = "attempt" }: Connections,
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
      keep_alive: keepAlive,
      ...(timeoutMs !== undefined && { response_header_timeout: `${timeoutMs}ms` }),
      ...(protocol === "h2c" && { versions: ["h2c", "2"], ...limitedRounds(rounds) }),
    },
    // Without this delay, a reload closes all WebSockets.
    stream_close_delay: `${365 * DAY_MS}ms`,
  };
}
