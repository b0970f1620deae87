/**
 * Routes: the HTTPS addresses of a service. They are stored in a label, because Docker's clients drop
 * unknown fields of a spec. The grammar admits no quotes, braces or white space, so no part of a route
 * can be syntax or a placeholder in the router's configuration.
 */
import { compareText } from "../core/compare-text.js";
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { InvalidArgumentError } from "../errors/cluster-error.js";
import { canonicalHost } from "./host-name.js";
import { readSetting } from "./settings/setting.js";
import { syntaxProblem } from "./settings/syntax.js";
import { ROUTE } from "./settings/table/route.js";
import { ROUTE_LIMITS } from "./settings/table/route-limits.js";

/** Routes separated by white space: `shop.example.com:3000 example.com/api:8080,strip`. */
export const ROUTE_LABEL = ROUTE.labels.routes;

export interface Route {
  /**
   * The host name, as `canonicalHost` gives it. `*.example.com` stands for the names with one more
   * label.
   */
  readonly host: string;
  /** A prefix of whole segments without a final slash; empty for all paths. */
  readonly path: string;
  readonly target: RouteTarget;
  readonly tls: RouteTls;
  /** The name of a secret with lines of `user:bcrypt-hash`. */
  readonly auth?: string;
  /** The name of a config with directives of a Caddyfile. */
  readonly caddy?: string;
  /** These limits take precedence over the service's settings. 0 stands for no limit. */
  readonly limits?: ReturnType<typeof ROUTE_LIMITS.read>;
}

export type RouteTarget =
  | {
      readonly kind: "tasks";
      readonly port: number;
      readonly prefix: "kept" | "stripped";
      /** `h2c` is HTTP/2 without TLS, which gRPC needs. */
      readonly protocol: "http" | "h2c";
      /** A cookie keeps each visitor with one task. */
      readonly sticky?: true;
    }
  /** The path after the route's prefix, and the query, are appended to `url`. */
  | { readonly kind: "redirect"; readonly url: string };

export type RouteTls =
  | { readonly kind: "acme" | "local" | "off" }
  /** The secret of this name has the chain and the key as PEM. */
  | { readonly kind: "own"; readonly secret: string };

const LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";
const HOST = new RegExp(`^(?:\\*\\.)?(?:${LABEL}\\.)*${LABEL}$`);
const HOST_LENGTH_MAX = 253;
const PATH = /^(?:\/(?!\.{1,2}(?:\/|$))[\w.~@+=-]+)*$/;
/** The port may stand before the path (`early`) or after it (`late`). */
const ADDRESS = /^(?<host>[^/:]*)(?::(?<early>[^/]*))?(?<path>\/[^:]*)?(?::(?<late>.*))?$/s;
const REDIRECT = new RegExp(`^https?://(?:${LABEL}\\.)*${LABEL}(?::\\d{1,5})?(?:/[\\w.~@+=%-]+)*$`);
const FILE_NAME = /^[a-zA-Z0-9][\w.-]*$/;
const PORT_MAX = 65_535;
const OPTIONS = [
  "auth",
  "caddy",
  "cert",
  "h2c",
  "max-body",
  "redirect",
  "sticky",
  "strip",
  "timeout",
  "tls",
];
/** The options without a value. All are about tasks. */
const SWITCHES = ["h2c", "sticky", "strip"];

/**
 * No public authority certifies these names (RFC 6761, RFC 6762, RFC 8375, and ICANN's
 * `.internal`).
 */
const LOCAL_HOST = /(?:^|\.)(?:test|localhost|local|internal|example|invalid|home\.arpa)$|^[^.]+$/;

export class InvalidRouteError extends InvalidArgumentError {
  readonly problem: string;

  constructor(text: string, problem: string) {
    super(`invalid route ${JSON.stringify(text)}: ${problem}`);
    this.problem = problem;
  }
}

/**
 * @param text `HOST[/PATH]:PORT[,OPTION]…`, or `HOST[/PATH],redirect=URL[,OPTION]…`
 * @throws InvalidRouteError
 */
export function parseRoute(text: string): Route {
  const refuse = (problem: string): never => {
    throw new InvalidRouteError(text, problem);
  };
  if (/^https?:\/\//i.test(text)) refuse("leave out the scheme, as in shop.example.com:3000");
  const [address = "", ...words] = text.split(",");
  const { host: name = "", early, late, path: given = "" } = ADDRESS.exec(address)?.groups ?? {};
  const host = canonicalHost(name);
  const path = given.replace(/\/$/, "");
  if (!HOST.test(host) || host.length > HOST_LENGTH_MAX)
    refuse("it must begin with a host name, such as shop.example.com or *.example.com");
  if (/(?:^|\.)\d+$/.test(host)) refuse("it needs a host name, not an address");
  if (!PATH.test(path)) refuse("a path is a prefix of letters, digits and . _ ~ @ + = -");
  if (early !== undefined && late !== undefined) refuse("it has two ports");
  const options = parseOptions(words, refuse);
  const auth = options.get("auth");
  const caddy = options.get("caddy");
  const route = {
    host,
    path,
    target: parseTarget(early ?? late, options, refuse),
    tls: parseTls(host, options, refuse),
    ...(auth !== undefined && { auth }),
    ...(caddy !== undefined && { caddy }),
    ...parseLimits(options, refuse),
  };
  if (route.target.kind === "redirect" && route.target.url === routeUrl(route))
    refuse("it redirects to itself");
  return route;
}

/** The routes in the label, as they were written. */
export function routeTexts(labels: ServiceFrame["Labels"]): string[] {
  return readSetting(ROUTE.rows.routes, labels) ?? [];
}

const parsed = new WeakMap<ServiceFrame, readonly Route[]>();
const NO_ROUTES: readonly Route[] = [];

/** Invalid routes have no effect. Only a leader of an earlier release stores them. */
export function routesOf(frame: ServiceFrame | undefined): readonly Route[] {
  if (frame?.Labels?.[ROUTE_LABEL] === undefined) return NO_ROUTES;
  const routes = parsed.get(frame) ?? routeTexts(frame.Labels).flatMap(parseIfValid);
  parsed.set(frame, routes);
  return routes;
}

/** Whether routers send requests to the service's tasks. */
export function isRouted(frame: ServiceFrame | undefined): boolean {
  return routesOf(frame).some(({ target }) => target.kind === "tasks");
}

/** The limits that apply to a route of this service. */
export function routeLimits(
  { limits, target }: Route,
  { Labels }: Pick<ServiceFrame, "Labels">,
): { readonly timeoutMs?: number; readonly maxBodyBytes?: number } {
  if (target.kind !== "tasks") return {};
  const { maxBody = 0, timeout = 0 } = { ...ROUTE_LIMITS.read(Labels), ...limits };
  return {
    ...(timeout > 0 && { timeoutMs: timeout }),
    ...(maxBody > 0 && { maxBodyBytes: maxBody }),
  };
}

/** What a route claims: no two routes of a cluster have the same. Routers ignore the case of paths. */
export function routeAddress({ host, path }: Pick<Route, "host" | "path">): string {
  return `${host}${path.toLowerCase()}`;
}

/** `HOST[/PATH]` of a route or of its URL. It also reads invalid routes, so that they can be removed. */
export function addressOf(text: string): string {
  const address = text.replace(/^https?:\/\/|,.*/gis, "").replaceAll(/:[^/]*/g, "");
  const [host = "", path = ""] = address.replace(/\/$/, "").split(/(\/.*)/s);
  return routeAddress({ host: canonicalHost(host), path });
}

export function longestPathFirst(a: Pick<Route, "path">, b: Pick<Route, "path">): number {
  return b.path.length - a.path.length || compareText(a.path, b.path);
}

export function routeUrl(route: Route): string {
  return `${route.tls.kind === "off" ? "http" : "https"}://${route.host}${route.path}`;
}

type Refuse = (problem: string) => never;
type Options = ReadonlyMap<string, string>;

function parseOptions(words: readonly string[], refuse: Refuse): Options {
  const options = new Map<string, string>();
  for (const word of words) {
    const [key = "", value = ""] = word.split(/=(.*)/s);
    if (!OPTIONS.includes(key))
      refuse(`${JSON.stringify(key)} is not one of the options ${OPTIONS.join(", ")}`);
    if (options.has(key)) refuse(`it has the option ${key} twice`);
    if (SWITCHES.includes(key) && word !== key) refuse(`${key} takes no value`);
    if (["auth", "caddy", "cert"].includes(key) && !FILE_NAME.test(value))
      refuse(`${key} needs the name of a ${key === "caddy" ? "config" : "secret"}`);
    options.set(key, value);
  }
  return options;
}

function parseTarget(port: string | undefined, options: Options, refuse: Refuse): RouteTarget {
  const url = options
    .get("redirect")
    ?.replace(/\/$/, "")
    .replace(
      /^(https?:\/\/)([^/:]*)/i,
      (_, scheme: string, host: string) => scheme.toLowerCase() + canonicalHost(host),
    );
  if (url !== undefined) {
    if (port !== undefined || SWITCHES.some((key) => options.has(key)))
      refuse("a redirect takes no port, sticky, strip or h2c");
    if (!REDIRECT.test(url))
      refuse("redirect needs a URL without a query, such as https://example.com/shop");
    return { kind: "redirect", url };
  }
  if (!port) refuse("it needs the port on which the tasks listen, as in shop.example.com:3000");
  if (!/^[1-9]\d*$/.test(port) || Number(port) > PORT_MAX)
    refuse(`its port is not a number from 1 to ${PORT_MAX}`);
  return {
    kind: "tasks",
    port: Number(port),
    prefix: options.has("strip") ? "stripped" : "kept",
    protocol: options.has("h2c") ? "h2c" : "http",
    ...(options.has("sticky") && { sticky: true }),
  };
}

function parseLimits(options: Options, refuse: Refuse): Pick<Route, "limits"> {
  const labels: Record<string, string> = {};
  for (const { label, name, syntax } of ROUTE_LIMITS.settings) {
    const text = options.get(name);
    if (text === undefined) continue;
    if (options.has("redirect")) refuse(`a redirect takes no ${name}`);
    const problem = syntaxProblem(syntax, text);
    if (problem !== undefined) refuse(`${name} ${problem}`);
    labels[label] = text;
  }
  return Object.keys(labels).length === 0 ? {} : { limits: ROUTE_LIMITS.read(labels) };
}

function parseTls(host: string, options: Options, refuse: Refuse): RouteTls {
  const secret = options.get("cert");
  if (secret !== undefined && options.has("tls")) refuse("it takes either cert or tls");
  if (secret !== undefined) return { kind: "own", secret };
  const kind = options.get("tls") ?? (LOCAL_HOST.test(host) ? "local" : "acme");
  if (kind !== "acme" && kind !== "local" && kind !== "off")
    return refuse("tls is acme, local or off");
  return { kind };
}

function parseIfValid(text: string): readonly Route[] {
  try {
    return [parseRoute(text)];
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) return [];
    throw cause;
  }
}

export function tlsOption({ tls }: Route): string {
  return tls.kind === "own" ? `cert=${tls.secret}` : `tls=${tls.kind}`;
}
