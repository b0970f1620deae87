/**
 * Tries a route from this host, without DNS: one GET request to the local router. Where that would not
 * reach the application, as behind a password or during maintenance, the request goes to a task on the router's path.
 */
import { get as getHttp, type OutgoingHttpHeaders } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { get as getHttps } from "node:https";

import { MIB } from "../../shared/core/bytes.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { RouteProbe } from "../../shared/docker-api/routes.js";
import { isIpv6, type OverlayNetwork } from "../../shared/model/node-networks.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import { HTTP_PORT, HTTPS_PORT } from "../../shared/model/router.js";
import { redirectedPage, REDIRECTS_MAX, type RouteScope } from "../agent/redirects.js";

/** The probe waits longer than a router looks for a task. */
const ANSWER_LIMIT_MS = 10_000;
/** The limit for the request that only finds the cause of a failure. */
const CAUSE_LIMIT_MS = 3_000;
/** The limit for all pages behind a redirect. With the first request, it stays within the time for which a manager waits. */
const REDIRECTS_LIMIT_MS = 8_000;
const UNAVAILABLE = [502, 503, 504];
const USER_AGENT = "skep-route-probe";

interface RouterHost {
  readonly routes: readonly ServedRoute[];
  readonly networks: readonly Pick<OverlayNetwork, "endpoints">[];
  readonly ports?: Readonly<Record<ServedRoute["scheme"], number>>;
}

interface Destination {
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  /** The name for the TLS handshake. It is absent for plain HTTP. */
  readonly servername?: string;
}

interface Answer {
  readonly status: number;
  readonly location: string | undefined;
}

/** The page of a route, and the redirects that stay within the route. */
interface Page extends RouteScope {
  readonly url: string;
}

/** @param url as `routeUrl` gives it; only the routes of the table can be tried */
export async function probeRoute(
  { networks, ports = { http: HTTP_PORT, https: HTTPS_PORT }, routes }: RouterHost,
  url: string,
): Promise<RouteProbe> {
  const route = routes.find(({ host, path, scheme }) => `${scheme}://${host}${path}` === url);
  if (route === undefined) return failed("the router does not have this route");
  const { scheme, target } = route;
  if (target.kind === "closed")
    return failed("its secret or config has an error; see skep route ls");
  if (target.kind === "redirect") return { Outcome: "untried", Problem: "it is a redirect" };
  const address = taskAddress(networks, route);
  if (address === undefined) return failed("no task is ready");
  const name = route.host.replace("*", USER_AGENT);
  const headers = { host: name, "user-agent": USER_AGENT, "x-forwarded-proto": scheme };
  const path = route.path || "/";
  const task = {
    host: address,
    port: target.port,
    headers,
    path: target.prefix === "kept" ? path : "/",
  };
  const page = { url: `${scheme}://${name}${path}`, host: name, routePath: route.path };
  const strippedPrefix = target.prefix === "kept" ? "" : route.path;
  const subject = `the task at ${address}:${target.port}`;
  if (target.protocol === "h2c" || !isOpen(route)) {
    const ask = (port: number): Promise<RouteProbe> =>
      target.protocol === "h2c"
        ? openHttp2({ ...task, port })
        : request({ ...task, port }, ANSWER_LIMIT_MS, { ...page, strippedPrefix });
    // While canaries try a new port, the task may have a former one.
    const [result, ...former] = await Promise.all([
      ask(target.port),
      ...(route.formerPorts ?? []).map(ask),
    ]);
    return former.find(({ Outcome }) => Outcome === "answered") ?? about(subject, result);
  }

  const router = {
    host: "127.0.0.1",
    port: ports[scheme],
    headers,
    path,
    ...(scheme === "https" && { servername: name }),
  };
  const result = await request(router, ANSWER_LIMIT_MS, { ...page, strippedPrefix: "" });
  if (result.Problem === undefined) return result;
  const { Problem: cause = "answers" } = await request(task, CAUSE_LIMIT_MS);
  return failed(`the router ${result.Problem}, and ${subject} ${cause}`);
}

/**
 * Whether a request to the router would reach the application. Directives may answer by themselves,
 * or turn away this host's address.
 */
function isOpen(route: ServedRoute): boolean {
  const { accounts, certificateId, directives, maintenanceId, scheme } = route;
  return (
    maintenanceId === undefined &&
    accounts === undefined &&
    directives === undefined &&
    (scheme === "http" || certificateId !== undefined)
  );
}

function taskAddress(
  networks: RouterHost["networks"],
  { serviceId }: ServedRoute,
): string | undefined {
  return networks
    .flatMap(({ endpoints }) => endpoints)
    .find(
      ({ routed, state }) =>
        state === "serving" && routed?.serviceId === serviceId && routed.pool === "main",
    )
    ?.addresses.find((address) => !isIpv6(address));
}

/** @param page is given if redirects are followed */
async function request(
  destination: Destination,
  limitMs: number,
  page?: Page,
): Promise<RouteProbe> {
  const signal = AbortSignal.timeout(limitMs);
  const answer = await send(destination, signal);
  if (answer instanceof Error) return signal.aborted ? silent(limitMs) : failed(describe(answer));
  if (UNAVAILABLE.includes(answer.status)) return failed(`answers ${answer.status}`);
  const final = page && (await followRedirects(destination, page, answer));
  return {
    Outcome: "answered",
    Status: answer.status,
    ...(final !== undefined && { FinalStatus: final }),
  };
}

/**
 * A web server can redirect without running the application's code. Every request goes to the same
 * address, whatever the location is.
 * @returns the last status behind a redirect, or undefined if no such page has answered
 */
async function followRedirects(
  destination: Destination,
  page: Page,
  first: Answer,
): Promise<number | undefined> {
  const signal = AbortSignal.timeout(REDIRECTS_LIMIT_MS);
  let { url } = page;
  let { location } = first;
  let status: number | undefined;
  for (let count = 0; count < REDIRECTS_MAX && location !== undefined; count++) {
    const next = redirectedPage(page, url, location);
    if (next === undefined) break;
    const answer = await send({ ...destination, path: next.path }, signal);
    if (answer instanceof Error) return undefined;
    url = next.url;
    location = answer.location;
    status = answer.status;
  }
  return status;
}

function send(destination: Destination, signal: AbortSignal): Promise<Answer | Error> {
  const get = destination.servername === undefined ? getHttp : getHttps;
  return new Promise((resolve) => {
    // The connection stays on this host, and the managers check the certificate.
    get(
      { ...destination, agent: false, rejectUnauthorized: false, maxHeaderSize: MIB, signal },
      (response) => {
        const { headers, statusCode: status = 0 } = response;
        const isRedirect = status >= 300 && status < 400;
        resolve({ status, location: isRedirect ? headers.location : undefined });
        response.destroy();
      },
    ).on("error", resolve);
  });
}

/** Servers of gRPC may reset any other request, so only the handshake counts. */
async function openHttp2({ host, port }: Destination): Promise<RouteProbe> {
  const session = connectHttp2(`http://${host}:${port}`);
  return await new Promise<RouteProbe>((resolve) => {
    session
      .on("remoteSettings", () => resolve({ Outcome: "answered" }))
      .on("error", (error: Error) => resolve(failed(describe(error))))
      .on("close", () => resolve(failed("closes the connection without an answer in HTTP/2")))
      .setTimeout(ANSWER_LIMIT_MS, () => resolve(silent(ANSWER_LIMIT_MS)));
  }).finally(() => session.destroy());
}

function describe({ code = "", message }: NodeJS.ErrnoException): string {
  if (code === "ECONNREFUSED") return "refuses the connection";
  if (code === "ECONNRESET") return "closes the connection without an answer";
  if (code.startsWith("HPE_")) return "does not answer in plain HTTP/1.1";
  if (code.startsWith("ERR_HTTP2")) return "does not answer in HTTP/2, which the option h2c needs";
  return `cannot be reached (${code || message})`;
}

function about(subject: string, result: RouteProbe): RouteProbe {
  return result.Problem === undefined ? result : failed(`${subject} ${result.Problem}`);
}

function silent(limitMs: number): RouteProbe {
  return failed(`does not answer within ${limitMs / SECOND_MS} s`);
}

function failed(problem: string): RouteProbe {
  return { Outcome: "failed", Problem: problem };
}
