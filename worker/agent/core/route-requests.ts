/** The requests with which an agent tries the routes of a task, and what their answers mean. */
import type { TaskTemplate } from "../../../shared/model/assignment.js";
import { forwardingOf, type PortProbe } from "../../../shared/model/readiness.js";
import { routeAddress, routesOf } from "../../../shared/model/route.js";
import { ASKED_ROUTES_MAX, type RouteAnswer } from "../../../shared/model/route-answers.js";
import { distinctPorts } from "../../../shared/model/route-ports.js";
import { READY } from "../../../shared/model/settings/table/ready.js";

export interface RouteRequest {
  readonly address: string;
  /** The URL as a visitor would write it. */
  readonly url: string;
  /** The route's path without a final slash. It is empty for a whole host. */
  readonly routePath: string;
  /** Every status fails this probe, so that the failure tells which one it was. */
  readonly probe: Extract<PortProbe, { kind: "http" }>;
}

const WILDCARD_SUBDOMAIN = "skep-ready";
/**
 * An application that warms up answers with these statuses, and so does a proxy in its container.
 */
const UNAVAILABLE = [502, 503, 504];

/** Routes with `h2c` are left out, because servers of gRPC may reset a GET. */
export function routeRequests({
  routePorts,
  serviceLabels,
  template,
}: TaskTemplate): RouteRequest[] {
  if (READY.read(template.ContainerSpec?.Labels).compare === "off") return [];
  const ports = distinctPorts(routePorts);
  const requests: RouteRequest[] = [];
  for (const route of routesOf({ Labels: serviceLabels })) {
    const { target } = route;
    if (target.kind !== "tasks" || target.protocol === "h2c") continue;
    // The labels are the service's newest, and this port may be that of a later revision.
    if (routePorts !== undefined && !ports.includes(target.port)) continue;
    const hostHeader = route.host.replace("*", WILDCARD_SUBDOMAIN);
    const forwarding = forwardingOf(route);
    const visited = route.path || "/";
    const path = target.prefix === "kept" ? visited : "/";
    requests.push({
      address: routeAddress(route),
      url: `${forwarding.scheme}://${hostHeader}${visited}`,
      routePath: route.path,
      probe: { kind: "http", port: target.port, path, hostHeader, forwarding, failsFrom: 0 },
    });
  }
  return requests.slice(0, ASKED_ROUTES_MAX);
}

/**
 * Returns the status that the previous version answered. A route with a new host name takes the
 * answer of its former name.
 */
export function formerStatus(
  { address }: RouteRequest,
  requests: readonly RouteRequest[],
  expected: readonly RouteAnswer[],
): number | undefined {
  const own = expected.find((answer) => answer.address === address);
  if (own !== undefined) return own.status;
  return expected
    .filter((answer) => !requests.some((request) => request.address === answer.address))
    .find((answer) => pathOf(answer.address) === pathOf(address))?.status;
}

export function classifyStatus(status: number): "answered" | "server-error" | "unavailable" {
  if (status < 500) return "answered";
  return UNAVAILABLE.includes(status) ? "unavailable" : "server-error";
}

function pathOf(address: string): string {
  return address.replace(/^[^/]*/, "");
}
