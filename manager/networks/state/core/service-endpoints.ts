/**
 * The endpoints of one service: on each network its tasks' addresses, its VIPs and the DNS names of
 * both, and its published ports. Only ready, healthy tasks that are not about to stop are found by
 * a service's names and receive its connections.
 *
 * A service without such tasks uses those that wait for a hold on their volumes. They may start
 * while there is no manager to announce them.
 */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { isCanary, wantedRevisions } from "../../../../shared/model/canary.js";
import type { NetworkId, NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { stackOfTask } from "../../../../shared/model/lookup-order.js";
import { macOf } from "../../../../shared/model/mac-address.js";
import {
  isIngress,
  type NetworkAddresses,
  overlayTargets,
} from "../../../../shared/model/network.js";
import {
  hasNetworkFault,
  isDown,
  isShutDown,
  nodeHostname,
} from "../../../../shared/model/node.js";
import type {
  Endpoint,
  IngressPort,
  NetworkService,
  RoutedTask,
} from "../../../../shared/model/node-networks.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import { isPlaced, isReady, type Task, waitsForHold } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import {
  fillPlaceholders,
  placeholderValues,
} from "../../../../shared/template/core/placeholders.js";
import { type SlotKey, slotKey } from "../../../orchestration/orchestrator/core/slot.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { taskName } from "../../../store/core/task-name.js";
import type { StoreView } from "../../../store/core/view.js";
import { lookupRankOn } from "./lookup-ranks.js";
import { type PrimaryRouting, primaryRouting, withAlias, withRole } from "./primary-endpoints.js";
import { routedTasks } from "./routed-tasks.js";
import { backendsOf, portsOf } from "./service-backends.js";

export interface ServiceEndpoints {
  readonly networks: ReadonlyMap<NetworkId, ServiceNetworkEndpoints>;
  readonly ports: readonly IngressPort[];
}

/** The service's endpoints on one network. */
export interface ServiceNetworkEndpoints {
  readonly endpoints: readonly Endpoint[];
  /** Absent on the ingress network, which has no DNS, and for a removed service. */
  readonly services?: readonly NetworkService[];
}

/** Length of a short container id, the default host name of a container. */
export const SHORT_ID_LENGTH = 12;

export const NO_ENDPOINTS: ServiceEndpoints = { networks: new Map(), ports: [] };

/** Tasks are sorted by id; ports are in the service's order. */
export function endpointsOfService(view: StoreView, serviceId: ServiceId): ServiceEndpoints {
  const tasks = view.tasksOfService(serviceId).filter(hasActiveEndpoint);
  const serves = tasks.some(isServing) ? isServing : waitsForHold;
  const reachable = avoidNetworkFaults(view, serviceId, tasks.map(toPlacedTask(view, serves)));
  const placed = silenceLingeringTasks(reachable);
  const networkIds = new Set([
    ...placed.flatMap(({ task }) => (task.addresses ?? []).map(({ networkId }) => networkId)),
    ...specNetworks(view, serviceId),
  ]);
  const serving = placed.filter(({ state }) => state === "serving").map(({ task }) => task);
  const routedOn = routedTasks(view, serviceId, serving);
  const primary = primaryRouting(view, serviceId, serving);
  const networks = new Map<NetworkId, ServiceNetworkEndpoints>();
  for (const networkId of networkIds) {
    const network = view.network(networkId);
    if (network === undefined) continue;
    const plain = placed
      .map((entry) => endpointOn(view, networkId, entry, routedOn(network, entry.task)))
      .filter((endpoint) => endpoint !== undefined);
    const endpoints = primary
      ? plain.map((endpoint) => withRole(primary, network, endpoint))
      : plain;
    if (isIngress(network)) {
      networks.set(networkId, {
        endpoints: endpoints.map(({ withheldName: _, ...endpoint }) => ({
          ...endpoint,
          names: [],
        })),
      });
      continue;
    }
    const services = servicesOn(view, serviceId, networkId, { endpoints, primary });
    networks.set(networkId, { endpoints, ...(services && { services }) });
  }
  return { networks, ports: portsOf(view, serviceId, networks, primary) };
}

/**
 * The services that may have endpoints. This is cheaper than listing the tasks of every service.
 */
export function servicesWithEndpoints(view: StoreView): ReadonlySet<ServiceId> {
  const isOnNetwork = ({ endpoint, id }: Service): boolean =>
    (endpoint?.ports.length ?? 0) + specNetworks(view, id).length > 0;
  const ids = new Set(
    view
      .services()
      .filter(isOnNetwork)
      .map(({ id }) => id),
  );
  for (const task of view.unorderedTasks()) if (hasEndpoints(task)) ids.add(task.serviceId);
  return ids;
}

/** Whether a change of the task can affect its service's endpoints. */
export function hasEndpoints(task: Task | undefined): boolean {
  return task?.addresses !== undefined && task.nodeId !== undefined;
}

/**
 * Whether the task receives connections, if its node is up. A task with a health check is only
 * reported as running once it is healthy.
 */
export function isServing(task: Task): boolean {
  const isHealthy = task.status.container?.isUnhealthy !== true;
  return isReady(task) && isHealthy && shouldRun(task.desired);
}

/** The node of each serving task, unless that node is down. */
export function servingNodes(view: StoreView, service: Service): NodeId[] {
  return view
    .tasksOfService(service.id)
    .filter(isServing)
    .map(({ nodeId }) => nodeId && view.node(nodeId))
    .filter((node) => node !== undefined)
    .filter((node) => !isDown(node))
    .map(({ id }) => id);
}

/** Whether the event may take connections from an endpoint that had them. */
export function removesEndpoints({ after, before, type }: StoreEvent): boolean {
  if (type === "node")
    return (
      (!isDown(before) && isDown(after)) || (!hasNetworkFault(before) && hasNetworkFault(after))
    );
  if (type !== "task" || before === undefined || !hasEndpoints(before) || !isServing(before))
    return false;
  return after === undefined || !isServing(after) || after.status.role !== before.status.role;
}

interface PlacedTask {
  readonly task: Task & Required<Pick<Task, "nodeId">>;
  readonly names: readonly string[];
  readonly state: Endpoint["state"];
  readonly node?: "down";
  readonly shutsDown?: true;
  readonly withheldName?: string;
}

function hasActiveEndpoint(task: Task): task is PlacedTask["task"] {
  return hasEndpoints(task) && isPlaced(task) && !isTerminal(task.status.state);
}

function toPlacedTask(
  view: StoreView,
  serves: (task: Task) => boolean,
): (task: PlacedTask["task"]) => PlacedTask {
  return (task) => {
    const hostname = hostnameOf(view, task);
    const nameless = (): PlacedTask => ({
      task,
      names: [],
      state: "silent",
      ...(hostname && { withheldName: hostname }),
    });
    const node = view.node(task.nodeId);
    if (isShutDown(node)) return { ...nameless(), node: "down", shutsDown: true };
    if (isDown(node)) return { ...nameless(), node: "down" };
    const state = serves(task) ? "serving" : "silent";
    const keepsNames = task.status.notReady !== undefined && shouldRun(task.desired);
    if (state === "silent" && !keepsNames) {
      // Members of a cluster such as etcd become healthy only once they have found each other.
      const isStarting = shouldRun(task.desired) && task.desired !== "ready";
      const hasName = hostname !== undefined && (isStarting || waitsForHold(task));
      return hasName ? { task, names: [hostname], state } : nameless();
    }
    const containerId = task.status.container?.containerId.slice(0, SHORT_ID_LENGTH);
    const names = [taskName(view, task), containerId, hostname];
    return { task, names: names.filter((name) => name !== undefined), state };
  };
}

/**
 * A task on a node with a network fault gets no new connections if another task can take them.
 * Otherwise it keeps them, because its host may still work with the state that it applied last.
 */
function avoidNetworkFaults(
  view: StoreView,
  serviceId: ServiceId,
  placed: readonly PlacedTask[],
): readonly PlacedTask[] {
  const service = view.service(serviceId);
  const isAffected = (task: PlacedTask["task"]): boolean => hasNetworkFault(view.node(task.nodeId));
  if (service === undefined || !placed.some(({ task }) => isAffected(task))) return placed;
  const poolOf = (task: Task): string => (isCanary(service, task) ? "canary" : "main");
  const substitutes = placed.filter(({ state, task }) => state === "serving" && !isAffected(task));
  const servedPools = new Set(substitutes.map(({ task }) => poolOf(task)));
  return placed.map((endpoint) => {
    const { task } = endpoint;
    const hasSubstitute = servedPools.has(poolOf(task)) && task.status.role?.claim !== "primary";
    return isAffected(task) && hasSubstitute ? { ...endpoint, state: "silent" } : endpoint;
  });
}

function silenceLingeringTasks(placed: readonly PlacedTask[]): readonly PlacedTask[] {
  const serving = placed.filter(({ state }) => state === "serving").map(({ task }) => task);
  const lingering = lingeringTasks(serving);
  if (lingering.size === 0) return placed;
  return placed.map((endpoint) =>
    lingering.has(endpoint.task) ? { ...endpoint, state: "silent" } : endpoint,
  );
}

/** Finds the tasks whose successors serve. They get no connections, and only run in case the successors crash. */
export function lingeringTasks(serving: readonly Task[]): ReadonlySet<Task> {
  // Most services have one revision, and some have 100,000 tasks.
  if (serving.every(({ revision }) => revision === serving[0]?.revision)) return new Set();
  const newest = new Map<SlotKey, number>();
  for (const task of serving)
    newest.set(slotKey(task), Math.max(task.revision, newest.get(slotKey(task)) ?? 0));
  return new Set(serving.filter((task) => task.revision !== newest.get(slotKey(task))));
}

/** The host name that the service's spec gives the task's container, as its engine expands it. */
export function hostnameOf(view: StoreView, task: Task): string | undefined {
  const { id: taskId, serviceId, slot, nodeId } = task;
  const { ContainerSpec } = view.revision(serviceId, task.revision)?.template ?? {};
  const frame = view.service(serviceId)?.frame;
  const node = nodeId && view.node(nodeId);
  if (!ContainerSpec?.Hostname || frame === undefined || !node) return undefined;
  const template = { serviceName: serviceName(frame), serviceLabels: frame.Labels ?? {} };
  const values = placeholderValues(
    { taskId, serviceId, slot, template },
    { nodeId: node.id, hostname: nodeHostname(node) },
    node.description?.Platform ?? {},
  );
  try {
    return fillPlaceholders(ContainerSpec.Hostname, values);
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) return undefined; // refused by the task's engine
    throw cause;
  }
}

function endpointOn(
  view: StoreView,
  networkId: NetworkId,
  { task, ...shown }: PlacedTask,
  routed: RoutedTask | undefined,
): Endpoint | undefined {
  const { id: taskId, nodeId, revision, serviceId, addresses: all = [] } = task;
  const addresses = all.find((allocated) => allocated.networkId === networkId)?.addresses ?? [];
  if (addresses.length === 0) return undefined;
  const labels = view.service(serviceId)?.frame.Labels;
  const stack = stackOfTask(labels, view.revision(serviceId, revision)?.template);
  const endpoint = { taskId, nodeId, mac: macOf(addresses), addresses, ...shown };
  return { ...endpoint, ...(routed && { routed }), ...lookupRankOn(view, networkId, all, stack) };
}

/** The networks that new tasks can join; tasks of an older revision may be on others. */
function specNetworks(view: StoreView, serviceId: ServiceId): readonly NetworkId[] {
  return wantedTemplates(view, serviceId).flatMap((template) => overlayTargets(template));
}

function wantedTemplates(view: StoreView, serviceId: ServiceId): readonly TaskSpec[] {
  const service = view.service(serviceId);
  if (service === undefined) return [];
  return wantedRevisions(service)
    .map((number) => view.revision(serviceId, number)?.template)
    .filter((template) => template !== undefined);
}

function servicesOn(
  view: StoreView,
  serviceId: ServiceId,
  networkId: NetworkId,
  { endpoints, primary }: { endpoints: readonly Endpoint[]; primary: PrimaryRouting | undefined },
): NetworkService[] | undefined {
  const service = view.service(serviceId);
  if (service === undefined) return undefined;
  const here = (vips: readonly NetworkAddresses[] = []): readonly string[] =>
    vips.find((vip) => vip.networkId === networkId)?.addresses ?? [];
  const plain = {
    serviceId,
    name: serviceName(service.frame),
    aliases: aliasesOn(view, serviceId, networkId),
    vips: here(service.endpoint?.vips),
    backends: backendsOf(view, service, endpoints).flatMap(({ addresses }) => addresses),
  };
  return primary
    ? withAlias(primary, plain, endpoints, here(service.endpoint?.primaryVips))
    : [plain];
}

export function aliasesOn(
  view: StoreView,
  serviceId: ServiceId,
  networkId: NetworkId,
): readonly string[] {
  const attachments = wantedTemplates(view, serviceId).flatMap(({ Networks = [] }) => Networks);
  const own = attachments.filter(({ Target: target }) => target === networkId);
  return [...new Set(own.flatMap(({ Aliases: aliases = [] }) => aliases))];
}

/**
 * Replaces the parts of `after` that equal those of `before` by the same objects, so that derived
 * data stays valid. Returns `before` itself if nothing has changed.
 */
export function reuseUnchanged(
  before: ServiceEndpoints,
  after: ServiceEndpoints,
): ServiceEndpoints {
  const networks = new Map<NetworkId, ServiceNetworkEndpoints>();
  for (const [id, share] of after.networks) {
    const known = before.networks.get(id);
    networks.set(id, known !== undefined && isSame(known, share) ? known : share);
  }
  const ports = isSame(before.ports, after.ports) ? before.ports : after.ports;
  const isUnchanged =
    ports === before.ports &&
    networks.size === before.networks.size &&
    [...networks].every(([id, share]) => before.networks.get(id) === share);
  return isUnchanged ? before : { networks, ports };
}

function isSame(before: unknown, after: unknown): boolean {
  return canonicalText(before) === canonicalText(after);
}
