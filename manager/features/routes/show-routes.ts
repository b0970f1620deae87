/** Shows the state of each route and router, and what is wrong with them. */
import type { RouteList, RouterStatus, RouteStatus } from "../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { matchesNode, parseConstraints } from "../../../shared/model/constraint.js";
import { formatTime } from "../../../shared/model/format-time.js";
import { isRouteNetwork, type Network, networkName } from "../../../shared/model/network.js";
import {
  type Node,
  nodeAvailability,
  nodeHostname,
  readableFormat,
} from "../../../shared/model/node.js";
import {
  type Route,
  routeAddress,
  routeLimits,
  routeUrl,
  tlsOption,
} from "../../../shared/model/route.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";
import { isServing } from "../../networks/state/core/service-endpoints.js";
import { taskName } from "../../store/core/task-name.js";
import type { StoreView } from "../../store/core/view.js";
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
import {
  failing,
  type Finding,
  NO_PROBLEM,
  pending,
  type State,
  warning,
  worstState,
} from "./core/route-finding.js";
import { LIMITS_AND_MAINTENANCE_FORMAT, STICKY_FORMAT } from "./core/route-formats.js";
import { defaultRouterImage, routerImageWarnings } from "./core/router-image.js";
import { showFloating } from "./floating/core/show-floating.js";
import type { RouterObservations } from "./memory.js";
import { readRouteFiles } from "./route-files.js";
import { showAddressJobs } from "./show-address-jobs.js";
import { failingRoutes, type Failure } from "./traffic/core/route-health.js";

interface Router {
  readonly node: Node;
  readonly shown: RouterStatus;
  readonly isServing: boolean;
}

/** @param observed the reports of the routers; without a leader they are undefined */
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
  const failures = failingRoutes(view);
  const maintenances = maintenancesByRoute(view);
  const Routes = all.map((claimed): RouteStatus => {
    const { route, service } = claimed;
    const tasks = services.get(service) ?? servingTasks(view, service, serving);
    services.set(service, tasks);
    const hasTasks = route.target.kind === "tasks";
    const delivery = claimed.owner ? [] : deliveryFindings(route, serving, observed);
    const isPending = delivery.some(({ state }) => state === "pending");
    const maintenance = maintenances.get(claimed.address);
    const shown = showRoute(claimed, certificates, hasTasks ? tasks.names : [], [
      ...ownFindings(view, claimed),
      ...tlsFindings(route, lastOfHost.get(route.host) ?? route),
      ...ofRouters,
      ...delivery,
      ...releaseFindings(claimed, maintenance, routers),
      ...(maintenance ? maintenanceFindings(claimed, tasks.findings) : []),
      ...(hasTasks && !maintenance ? tasks.findings : []),
      ...(claimed.owner ? [] : errorFindings(failures.get(routeAddress(route)))),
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
  const states = [state, ...others.map((finding) => finding.state)];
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
    State: worstState(states),
    Problems: [
      ...others.map((finding) => finding.problem),
      ...[problem, chainWarning].filter((text) => text !== undefined),
    ],
    Refusals: others.filter(({ isRefusal }) => isRefusal).map((finding) => finding.problem),
  };
}

function findRouters(view: StoreView, observed: RouterObservations | undefined): Router[] {
  const service = routerService(view);
  if (service === undefined) return [];
  const routers: Router[] = [];
  for (const { node, unhealthy } of routersHealth(view, (id) => observed?.reportOf(id))) {
    const tasks = view.tasksOfNode(node.id).filter(({ serviceId }) => serviceId === service.id);
    const addresses = addressesOfNode(node);
    const isLeaving = !tasks.some(({ desired }) => shouldRun(desired));
    if (isLeaving && node.status.state !== "ready") continue;
    const { problem, state } = isLeaving
      ? NO_PROBLEM
      : routerFinding(node, tasks, service, observed);
    const shown: RouterStatus = {
      NodeID: node.id,
      Hostname: nodeHostname(node),
      State: state,
      ...(problem !== "" && { Problem: problem }),
      Health: unhealthy === undefined ? "healthy" : "unhealthy",
      ...(unhealthy !== undefined && { HealthReason: unhealthy }),
      ...(addresses && { Addresses: [...addresses] }),
    };
    routers.push({
      node,
      shown,
      isServing: node.status.state === "ready" && tasks.some(isServing),
    });
  }
  return routers;
}

function routerFinding(
  node: Node,
  tasks: readonly Task[],
  service: Service,
  observed: RouterObservations | undefined,
): Finding {
  if (node.status.state !== "ready") return failing(`its node is ${node.status.state}`);
  const ended = tasks.filter(
    ({ revision, status }) => revision === service.revision && isTerminal(status.state),
  );
  const { error: cause, container } =
    ended.toSorted((a, b) => a.version - b.version).at(-1)?.status ?? {};
  const error =
    cause && (container?.exitCode ? `${cause}; see skep service logs ${ROUTER_SERVICE}` : cause);
  const running = tasks.filter(isServing);
  if (running.length === 0) return error === undefined ? pending("it is starting") : failing(error);
  const problem = observed?.reportOf(node.id)?.problem ?? "";
  if (problem !== "") return failing(problem);
  const isOutdated = running.every(({ revision }) => revision !== service.revision);
  return isOutdated && error !== undefined ? warning(`its update fails: ${error}`) : NO_PROBLEM;
}

/** The problems of the routers concern every route. A router that fails while others work is only a warning. */
function routerFindings(view: StoreView, routers: readonly Router[]): Finding[] {
  const service = routerService(view);
  if (routers.length === 0) {
    const constraints =
      service && view.revision(service.id, service.revision)?.template.Placement?.Constraints;
    const matches = (node: Node): boolean => matchesNode(parseConstraints(constraints ?? []), node);
    const hasNode = view
      .nodes()
      .some((node) => matches(node) && nodeAvailability(node) === "active");
    if (hasNode) return [pending("the router is starting")];
    return [
      failing(
        "no node can run a router: it needs Docker, root, this release of Skep and the constraints of skep router inspect",
      ),
    ];
  }
  const hasReady = routers.some(({ shown }) => shown.State === "ready");
  const hostsByFinding = new Map<string, { readonly state: State; readonly hosts: string[] }>();
  for (const { shown } of routers) {
    if (shown.Problem === undefined) continue;
    const group = hostsByFinding.get(shown.Problem) ?? { state: shown.State, hosts: [] };
    group.hosts.push(shown.Hostname);
    hostsByFinding.set(shown.Problem, group);
  }
  return [...hostsByFinding].map(([problem, { hosts, state }]) => ({
    state: hasReady && state === "failing" ? "ready" : state,
    problem: `the router on ${listOf(hosts)}: ${problem}`,
  }));
}

/** An automatic rollback can publish a port of the router again. */
function portFindings(view: StoreView): Finding[] {
  const findings: Finding[] = [];
  for (const { frame } of view.services()) {
    const port = takenPort(view, frame);
    if (port !== undefined)
      findings.push(failing(`service ${serviceName(frame)} publishes port ${port}`));
  }
  return findings;
}

function ownFindings(view: StoreView, { owner, route }: ClaimedRoute): Finding[] {
  if (owner !== undefined)
    return [
      failing(`service ${serviceName(owner.frame)} has this route too, and gets its requests`),
    ];
  try {
    readRouteFiles(view, route);
    return [];
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    return [failing(cause.message)];
  }
}

/** Server errors are only a warning, because the deployment that repairs the application must not fail for them. */
function errorFindings(failure: Failure | undefined): Finding[] {
  return failure?.cause === "errors" ? [warning(failure.problem)] : [];
}

function tlsFindings(route: Route, other: Route): Finding[] {
  const problem = `${routeAddress(other)} has ${tlsOption(other)}, and a host name has one certificate`;
  return tlsOption(route) === tlsOption(other) ? [] : [failing(problem)];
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
  const findings: Finding[] = [];
  for (const [feature, format] of formats) {
    const hosts = olderHosts(routers, format);
    if (hosts.length > 0)
      findings.push(
        failing(`the router on ${listOf(hosts)} ignores ${feature}: update Skep there`),
      );
  }
  return findings;
}

function olderHosts(routers: readonly Router[], format: number): string[] {
  return routers
    .filter(({ node }) => readableFormat(node) < format)
    .map(({ node }) => nodeHostname(node));
}

/** The maintenance page needs no task, so the problems of the tasks are only warnings. */
function maintenanceFindings({ route }: ClaimedRoute, ofTasks: readonly Finding[]): Finding[] {
  const command = `skep route maintenance off ${route.host}${route.path || "/"}`;
  return [
    warning(`visitors get the maintenance page until you run \`${command}\``),
    ...ofTasks.map(({ problem }) => warning(problem)),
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
    return [warning("without a leader, it is not known what the routers serve")];
  const address = routeAddress(route);
  const since = observed.publishedAt(address);
  const behind = serving.filter(({ id }) => (observed.reportOf(id)?.sequence ?? 0) < since);
  if (behind.length > 0)
    return [pending(`it has not reached the router on ${listOf(behind.map(nodeHostname))}`)];
  const refused = serving
    .flatMap(({ id }) => observed.reportOf(id)?.refused ?? [])
    .find((refusal) => refusal.address === address);
  if (refused === undefined) return [];
  return [{ ...failing(`Caddy refuses ${refused.problem}`), isRefusal: true }];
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
      .map(({ networkId }) => view.network(networkId))
      .find((attached) => attached && revision && isRouteNetwork(revision, attached));
    if (network === undefined || !isServing(task)) return false;
    networks.add(network);
    return task.nodeId !== undefined && view.node(task.nodeId)?.status.state !== "down";
  });
  const findings: Finding[] = [];
  for (const network of networks) {
    const apart = routers.filter(
      ({ gateways = [] }) => !gateways.some(({ networkId }) => networkId === network.id),
    );
    if (apart.length === 0) continue;
    const hosts = listOf(apart.map(nodeHostname));
    const why = "the network is full, or that host cannot encrypt it";
    findings.push(
      failing(
        `the router on ${hosts} has no address on the network ${networkName(network.spec)}: ${why}`,
      ),
    );
  }
  const name = serviceName(service.frame);
  const unready = all.find(({ status }) => status.notReady !== undefined);
  if (unready !== undefined) {
    const problem = `${taskName(view, unready)} is ${unready.status.error ?? "not ready"}`;
    findings.push(tasks.length === 0 ? failing(problem) : warning(problem));
  } else if (tasks.length === 0) {
    findings.push(failing(`no task is running; see skep service explain ${name}`));
  }
  return { names: tasks.map((task) => taskName(view, task)).sort(), findings };
}

const HOSTS_SHOWN = 3;

function listOf(hosts: readonly string[]): string {
  const more = hosts.length - HOSTS_SHOWN;
  return `${hosts.slice(0, HOSTS_SHOWN).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
