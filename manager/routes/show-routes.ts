/** The state of each route and router, with what is wrong. */
import type { RouteList, RouterStatus, RouteStatus } from "../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../shared/model/constraint.js";
import { isRouteNetwork, type Network, networkName } from "../../shared/model/network.js";
import {
  type Node,
  nodeAvailability,
  nodeHostname,
  readableFormat,
} from "../../shared/model/node.js";
import {
  type Route,
  routeAddress,
  routeLimits,
  routeUrl,
  tlsOption,
} from "../../shared/model/route.js";
import { ROUTER_SERVICE } from "../../shared/model/router.js";
import { type Service, serviceName } from "../../shared/model/service.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import { isServing } from "../networks/state/core/service-endpoints.js";
import { addressesOfNode } from "./address-jobs/core/public-routers.js";
import { type RouteCertificates, routeCertificates } from "./certificates/route-certificates.js";
import {
  type ClaimedRoute,
  claimedRoutes,
  routerService,
  takenPort,
} from "./core/claimed-routes.js";
import { routersHealth } from "./core/healthy-routers.js";
import { type MaintenanceRecord, maintenancesByRoute } from "./core/maintenances.js";
import { LIMITS_AND_MAINTENANCE_FORMAT, STICKY_FORMAT } from "./core/route-formats.js";
import { defaultRouterImage, routerImageWarnings } from "./core/router-image.js";
import { showFloating } from "./floating/core/show-floating.js";
import { readRouteFiles } from "./route-files.js";
import type { RouterObservations } from "./route-publisher.js";
import { failingRoutes, type Failure } from "./traffic/core/route-health.js";
import { taskName } from "../store/core/task-name.js";
import type { StoreView } from "../store/core/view.js";
import { formatTime } from "../../shared/model/format-time.js";
import { showAddressJobs } from "./show-address-jobs.js";

type State = RouteStatus["State"];
/** The state that a route has at best with this problem. */
type Finding = readonly [state: State, problem: string, kind?: "refusal"];

interface Router {
  readonly node: Node;
  readonly shown: RouterStatus;
  readonly isServing: boolean;
}

/** @param observed undefined without a leader, when nothing is known of what routers serve */
export function showRoutes(
  view: StoreView,
  observed: RouterObservations | undefined,
  wallMs: number,
): RouteList {
  const certificates = routeCertificates(view, wallMs);
  const routers = findRouters(view, observed);
  const serving = routers.filter((router) => router.isServing).map(({ node }) => node);
  const ofRouters = [...routerFindings(view, routers), ...portFindings(view)];
  const services = new Map<Service, ReturnType<typeof servingTasks>>();
  const all = claimedRoutes(view);
  const lastOfHost = new Map(
    all.filter(({ owner }) => !owner).map(({ route }) => [route.host, route]),
  );
  const failing = failingRoutes(view);
  const maintenances = maintenancesByRoute(view);
  const Routes = all.map((claimed): RouteStatus => {
    const { route, service } = claimed;
    const tasks = services.get(service) ?? servingTasks(view, service, serving);
    services.set(service, tasks);
    const hasTasks = route.target.kind === "tasks";
    const delivery = claimed.owner ? [] : deliveryFindings(route, serving, observed);
    const isPending = delivery.some(([state]) => state === "pending");
    const maintenance = maintenances.get(claimed.address);
    const shown = showRoute(claimed, certificates, hasTasks ? tasks.names : [], [
      ...ownFindings(view, claimed),
      ...tlsFindings(route, lastOfHost.get(route.host) ?? route),
      ...ofRouters,
      ...delivery,
      ...releaseFindings(claimed, maintenance, routers),
      ...(maintenance ? maintenanceFindings(claimed, tasks.findings) : []),
      ...(hasTasks && !maintenance ? tasks.findings : []),
      ...(claimed.owner ? [] : errorFindings(failing.get(routeAddress(route)))),
    ]);
    if (claimed.owner) return { ...shown, Delivery: "standby" };
    const Traffic = observed?.traffic.of(routeAddress(route));
    return {
      ...shown,
      Delivery: isPending ? "pending" : "complete",
      ...(maintenance && { Maintenance: showMaintenance(maintenance, routers) }),
      ...(Traffic && { Traffic }),
    };
  });
  const FloatingAddresses = showFloating(view);
  const { localRoot: LocalRoot } = certificates;
  const AddressJobs = showAddressJobs(view, observed);
  const Warnings = routerImageWarnings(view);
  return {
    Routes,
    Routers: routers.map(({ shown }) => shown),
    ...(FloatingAddresses.length > 0 && { FloatingAddresses }),
    ...(LocalRoot !== undefined && { LocalRoot }),
    ...(AddressJobs.length > 0 && { AddressJobs }),
    DefaultImage: defaultRouterImage(view),
    ...(Warnings.length > 0 && { Warnings }),
  };
}

function showRoute(
  { route, service }: ClaimedRoute,
  certificates: RouteCertificates,
  Tasks: string[],
  others: readonly Finding[],
): RouteStatus {
  const { chainWarning, problem, served, state } = certificates.of(route);
  const order = certificates.orderOf(route);
  const states = [state, ...others.map(([one]) => one)];
  const { target, tls } = route;
  return {
    URL: routeUrl(route),
    ServiceID: service.id,
    ServiceName: serviceName(service.frame),
    Target: target.kind === "tasks" ? `:${target.port}` : target.url,
    Tasks,
    Certificate: {
      Source: tls.kind,
      ...(served && { Issuer: served.issuer, NotAfter: formatTime(served.notAfterMs) }),
      ...(chainWarning !== undefined && { ChainWarning: chainWarning }),
      ...(tls.kind === "acme" && {
        Order: order ? { State: order.state, Problem: order.problem } : { State: "done" },
      }),
    },
    State: (["failing", "pending"] as const).find((one) => states.includes(one)) ?? "ready",
    Problems: [
      ...others.map(([, text]) => text),
      ...[problem, chainWarning].filter((one) => one !== undefined),
    ],
    Refusals: others.flatMap(([, text, kind]) => (kind === "refusal" ? text : [])),
  };
}

function findRouters(view: StoreView, observed: RouterObservations | undefined): Router[] {
  const service = routerService(view);
  if (service === undefined) return [];
  return routersHealth(view, (id) => observed?.reportOf(id)).flatMap(({ node, unhealthy }) => {
    const tasks = view.tasksOfNode(node.id).filter(({ serviceId }) => serviceId === service.id);
    const addresses = addressesOfNode(node);
    const isLeaving = !tasks.some(({ desired }) => shouldRun(desired));
    if (isLeaving && node.status.state !== "ready") return [];
    const [State, Problem]: Finding = isLeaving
      ? ["ready", ""]
      : routerFinding(node, tasks, service, observed);
    const shown: RouterStatus = {
      NodeID: node.id,
      Hostname: nodeHostname(node),
      State,
      ...(Problem !== "" && { Problem }),
      Health: unhealthy === undefined ? "healthy" : "unhealthy",
      ...(unhealthy !== undefined && { HealthReason: unhealthy }),
      ...(addresses && { Addresses: [...addresses] }),
    };
    return [{ node, shown, isServing: node.status.state === "ready" && tasks.some(isServing) }];
  });
}

function routerFinding(
  node: Node,
  tasks: readonly Task[],
  service: Service,
  observed: RouterObservations | undefined,
): Finding {
  if (node.status.state !== "ready") return ["failing", `its node is ${node.status.state}`];
  const ended = tasks.filter(
    ({ revision, status }) => revision === service.revision && isTerminal(status.state),
  );
  const { error: cause, container } =
    ended.toSorted((a, b) => a.version - b.version).at(-1)?.status ?? {};
  const error =
    cause && (container?.exitCode ? `${cause}; see skep service logs ${ROUTER_SERVICE}` : cause);
  const running = tasks.filter(isServing);
  if (running.length === 0)
    return error === undefined ? ["pending", "it is starting"] : ["failing", error];
  const problem = observed?.reportOf(node.id)?.problem ?? "";
  if (problem !== "") return ["failing", problem];
  const isOutdated = running.every(({ revision }) => revision !== service.revision);
  return ["ready", isOutdated && error !== undefined ? `its update fails: ${error}` : ""];
}

/** A router that fails beside others that work is a warning. */
function routerFindings(view: StoreView, routers: readonly Router[]): Finding[] {
  const service = routerService(view);
  if (routers.length === 0) {
    const constraints =
      service && view.revision(service.id, service.revision)?.template.Placement?.Constraints;
    const matches = (node: Node): boolean => matchesNode(parseConstraints(constraints ?? []), node);
    return view.nodes().some((node) => matches(node) && nodeAvailability(node) === "active")
      ? [["pending", "the router is starting"]]
      : [
          [
            "failing",
            "no node can run a router: it needs Docker, root, this release of Skep and the constraints of skep router inspect",
          ],
        ];
  }
  const hasReady = routers.some(({ shown }) => shown.State === "ready");
  const hostsByFinding = new Map<string, { readonly state: State; readonly hosts: string[] }>();
  for (const { Hostname, Problem, State: state } of routers.map(({ shown }) => shown))
    if (Problem !== undefined && hostsByFinding.get(Problem)?.hosts.push(Hostname) === undefined)
      hostsByFinding.set(Problem, { state, hosts: [Hostname] });
  return [...hostsByFinding].map(([problem, { hosts, state }]) => [
    hasReady && state === "failing" ? "ready" : state,
    `the router on ${listOf(hosts)}: ${problem}`,
  ]);
}

/** An automatic rollback can publish a port of the router again. */
function portFindings(view: StoreView): Finding[] {
  return view.services().flatMap(({ frame }): Finding[] => {
    const port = takenPort(view, frame);
    return port === undefined
      ? []
      : [["failing", `service ${serviceName(frame)} publishes port ${port}`]];
  });
}

function ownFindings(view: StoreView, { owner, route }: ClaimedRoute): Finding[] {
  if (owner !== undefined)
    return [
      ["failing", `service ${serviceName(owner.frame)} has this route too, and gets its requests`],
    ];
  try {
    readRouteFiles(view, route);
    return [];
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    return [["failing", cause.message]];
  }
}

/** It is only a warning, because the deployment that repairs the application must not fail for it. */
function errorFindings(failure: Failure | undefined): Finding[] {
  return failure?.cause === "errors" ? [["ready", failure.problem]] : [];
}

function tlsFindings(route: Route, other: Route): Finding[] {
  const problem = `${routeAddress(other)} has ${tlsOption(other)}, and a host name has one certificate`;
  return tlsOption(route) === tlsOption(other) ? [] : [["failing", problem]];
}

/** The router of an earlier release ignores what it does not know. */
function releaseFindings(
  { route, service }: ClaimedRoute,
  maintenance: MaintenanceRecord | undefined,
  routers: readonly Router[],
): Finding[] {
  const formats = new Map<string, number>();
  if (route.target.kind === "tasks" && route.target.sticky) formats.set("sticky", STICKY_FORMAT);
  if (Object.keys(routeLimits(route, service.frame)).length > 0)
    formats.set("the limits", LIMITS_AND_MAINTENANCE_FORMAT);
  if (maintenance) formats.set("the maintenance", LIMITS_AND_MAINTENANCE_FORMAT);
  return [...formats].flatMap(([feature, format]): Finding[] => {
    const hosts = olderHosts(routers, format);
    if (hosts.length === 0) return [];
    return [["failing", `the router on ${listOf(hosts)} ignores ${feature}: update Skep there`]];
  });
}

function olderHosts(routers: readonly Router[], format: number): string[] {
  return routers
    .filter(({ node }) => readableFormat(node) < format)
    .map(({ node }) => nodeHostname(node));
}

/** The page needs no task, so their problems are only warnings. */
function maintenanceFindings({ route }: ClaimedRoute, ofTasks: readonly Finding[]): Finding[] {
  const command = `skep route maintenance off ${route.host}${route.path || "/"}`;
  return [
    ["ready", `visitors get the maintenance page until you run \`${command}\``],
    ...ofTasks.map(([, problem]): Finding => ["ready", problem]),
  ];
}

function showMaintenance(
  { createdAtMs, data, facts }: MaintenanceRecord,
  routers: readonly Router[],
): NonNullable<RouteStatus["Maintenance"]> {
  const IgnoredBy = olderHosts(routers, LIMITS_AND_MAINTENANCE_FORMAT);
  return {
    Since: formatTime(createdAtMs),
    Page: data === "" ? "default" : "own",
    RetryAfterSeconds: facts.retryAfterS,
    Allow: facts.allowed,
    ...(IgnoredBy.length > 0 && { IgnoredBy }),
  };
}

function deliveryFindings(
  route: Route,
  serving: readonly Node[],
  observed: RouterObservations | undefined,
): Finding[] {
  if (observed === undefined)
    return [["ready", "without a leader, it is not known what the routers serve"]];
  const address = routeAddress(route);
  const since = observed.publishedAt(address);
  const behind = serving.filter(({ id }) => (observed.reportOf(id)?.sequence ?? 0) < since);
  if (behind.length > 0)
    return [["pending", `it has not reached the router on ${listOf(behind.map(nodeHostname))}`]];
  const refused = serving
    .flatMap(({ id }) => observed.reportOf(id)?.refused ?? [])
    .find((one) => one.address === address);
  return refused === undefined ? [] : [["failing", `Caddy refuses ${refused.problem}`, "refusal"]];
}

function servingTasks(
  view: StoreView,
  service: Service,
  routers: readonly Node[],
): { readonly names: string[]; readonly findings: Finding[] } {
  const networks = new Set<Network>();
  const all = view.tasksOfService(service.id).filter(({ desired }) => shouldRun(desired));
  const tasks = all.filter((task) => {
    const revision = view.revision(service.id, task.revision);
    const network = (task.addresses ?? [])
      .flatMap(({ networkId }) => view.network(networkId) ?? [])
      .find((one) => revision && isRouteNetwork(revision, one));
    if (network === undefined || !isServing(task)) return false;
    networks.add(network);
    return task.nodeId !== undefined && view.node(task.nodeId)?.status.state !== "down";
  });
  const findings = [...networks].flatMap((network): Finding[] => {
    const apart = routers.filter(
      ({ gateways = [] }) => !gateways.some(({ networkId }) => networkId === network.id),
    );
    const hosts = listOf(apart.map(nodeHostname));
    const why = "the network is full, or that host cannot encrypt it";
    return apart.length === 0
      ? []
      : [
          [
            "failing",
            `the router on ${hosts} has no address on the network ${networkName(network.spec)}: ${why}`,
          ],
        ];
  });
  const name = serviceName(service.frame);
  const unready = all.find(({ status }) => status.notReady !== undefined);
  if (unready !== undefined)
    findings.push([
      tasks.length === 0 ? "failing" : "ready",
      `${taskName(view, unready)} is ${unready.status.error ?? "not ready"}`,
    ]);
  else if (tasks.length === 0)
    findings.push(["failing", `no task is running; see skep service explain ${name}`]);
  return { names: tasks.map((task) => taskName(view, task)).sort(), findings };
}

const HOSTS_SHOWN = 3;

function listOf(hosts: readonly string[]): string {
  const more = hosts.length - HOSTS_SHOWN;
  return `${hosts.slice(0, HOSTS_SHOWN).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
