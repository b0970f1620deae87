/**
 * The names by which this host's router finds the tasks of a service. It asks for them several times a
 * second, so a change of tasks needs no change of its configuration, and no running `skepd`.
 */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import {
  type Endpoint,
  isIpv6,
  type NodeNetworks,
  type OverlayNetwork,
  type RoutedTask,
  versionOf,
} from "../../../../shared/model/node-networks.js";
import { type DnsState, GATEWAY_PORT } from "./dns-state.js";
import {
  isServing,
  type RoutedEndpoint,
  servingVersions,
  type VersionSplit,
  versionSplit,
  visitedTasks,
} from "./version-split.js";

const ADDRESS = "127.0.6.5";
export const ROUTER_RESOLVER = `${ADDRESS}:${GATEWAY_PORT}`;

/** The source address of queries from the host itself. */
const ROUTER = "127.0.0.1";
const ZONE = "routes";
/**
 * The name of `otherVersionName` leads to at most this many tasks. Each task has such a name during
 * an update, so its size must not grow with the service.
 */
const OTHER_TASKS_MAX = 4;

/** @param pool may be a placeholder of Caddy */
export function poolName(serviceId: ServiceId, pool: RoutedTask["pool"] | `{${string}}`): string {
  return `${pool}.${serviceId}.${ZONE}`;
}

/** Leads to the tasks of one version that are not slow. Both arguments may be placeholders of Caddy. */
export function versionName(serviceId: string, version: number | string): string {
  return `v${version}.${serviceId}.${ZONE}`;
}

/**
 * Leads to the tasks of a pool that get a request's first attempt: those that are not slow. While the
 * visitors of two versions are kept apart, it leads to none.
 */
export function preferredName(pool: string): string {
  return `preferred.${pool}`;
}

/**
 * Leads to tasks of the same service with another version than the task at this address.
 * @param address may be a placeholder of Caddy
 */
export function otherVersionName(address: string): string {
  return `other.${address}.${ZONE}`;
}

/** What this host's router knows of tasks beyond the network state. */
export interface RouterChoice {
  /** These tasks are left out of most answers. */
  readonly slow: ReadonlySet<TaskId>;
  /** These tasks get all requests of their services, because Caddy does not have the port of the others yet. */
  readonly retained: ReadonlySet<TaskId>;
}

export const NO_CHOICE: RouterChoice = { slow: new Set(), retained: new Set() };

/** While no canary serves, the requests for canaries go to the other tasks. */
export function withRouterNames(
  state: DnsState,
  { networks }: NodeNetworks,
  { retained, slow: slowTasks }: RouterChoice,
): DnsState {
  const endpoints = networks.flatMap((network) => network.endpoints);
  const names = new Map<string, string[]>();
  const occasional = new Map<string, string[]>();
  const prefer = (name: string, tasks: readonly Endpoint[]): void => {
    const fast = tasks.filter(({ taskId }) => !slowTasks.has(taskId));
    const slow = tasks.filter(({ taskId }) => slowTasks.has(taskId));
    names.set(name, addressesOf(fast.length > 0 ? fast : slow));
    // The few requests that a slow task still gets show when it has recovered.
    if (fast.length > 0 && slow.length > 0) occasional.set(name, addressesOf(slow));
  };
  for (const [serviceId, tasks] of routedByService(endpoints)) {
    const main = preferRetained(tasks.filter(isOfMainPool), retained);
    const canaries = tasks.filter((task) => !isOfMainPool(task) && isServing(task));
    for (const version of servingVersions(main))
      prefer(versionName(serviceId, version.id), version.tasks);
    const offer = (pool: RoutedTask["pool"], all: Endpoint[], first: readonly Endpoint[]): void => {
      if (all.length > 0) names.set(poolName(serviceId, pool), addressesOf(all));
      if (first.length > 0) prefer(preferredName(poolName(serviceId, pool)), first);
    };
    const visited = versionSplit(main) === undefined ? visitedTasks(main) : [];
    offer("main", main.filter(isServing), visited);
    if (canaries.length > 0) offer("canary", canaries, canaries);
    else offer("canary", main.filter(isServing), visited);
    for (const [name, addresses] of otherVersionNames(main)) names.set(name, addresses);
  }
  const zone = { networkId: ZONE, name: ZONE, names: [...names], pointers: [] };
  const client = { addresses: [ROUTER], networkIds: [ZONE], resolvers: [] };
  return {
    ...state,
    listen: [...state.listen, ADDRESS],
    networks: [...state.networks, { ...zone, occasional: [...occasional] }],
    clients: [...state.clients, { ...client, namespace: "programmed", fallback: "unreachable" }],
  };
}

/** The services whose name for first attempts leads to no task, because their visitors are kept apart. */
export function versionSplits(
  networks: readonly Pick<OverlayNetwork, "endpoints">[],
): Map<ServiceId, VersionSplit> {
  const splits = new Map<ServiceId, VersionSplit>();
  for (const [serviceId, tasks] of routedByService(
    networks.flatMap(({ endpoints }) => endpoints),
  )) {
    const split = versionSplit(tasks.filter(isOfMainPool));
    if (split !== undefined) splits.set(serviceId, split);
  }
  return splits;
}

function preferRetained(
  tasks: readonly RoutedEndpoint[],
  retained: ReadonlySet<TaskId>,
): readonly RoutedEndpoint[] {
  const isRetained = ({ node, taskId }: Endpoint): boolean =>
    retained.has(taskId) && node !== "down";
  if (!tasks.some(isRetained)) return tasks;
  return tasks.map((task) => ({ ...task, state: isRetained(task) ? "serving" : "silent" }));
}

function routedByService(endpoints: readonly Endpoint[]): Map<ServiceId, RoutedEndpoint[]> {
  const services = new Map<ServiceId, RoutedEndpoint[]>();
  for (const endpoint of endpoints.filter(isRouted)) {
    const { serviceId } = endpoint.routed;
    if (!services.has(serviceId)) services.set(serviceId, []);
    services.get(serviceId)?.push(endpoint);
  }
  return services;
}

function isRouted(endpoint: Endpoint): endpoint is RoutedEndpoint {
  return endpoint.routed !== undefined;
}

/** The other pool has the canaries that have their own visitors. */
function isOfMainPool({ routed }: RoutedEndpoint): boolean {
  return routed.pool === "main";
}

function addressesOf(tasks: readonly Endpoint[]): string[] {
  return tasks.flatMap(({ addresses }) => addresses.filter((address) => !isIpv6(address)));
}

function otherVersionNames(all: readonly RoutedEndpoint[]): [name: string, addresses: string[]][] {
  const tasks = all.filter(({ node }) => node !== "down");
  const names: [name: string, addresses: string[]][] = [];
  for (const version of new Set(tasks.map(({ routed }) => versionOf(routed)))) {
    const own = tasks.filter(({ routed }) => versionOf(routed) === version);
    const others = tasks.filter(({ routed }) => versionOf(routed) !== version);
    const serving = others.filter(isServing);
    // A former version runs for a moment after its last page. A later one may have served its first page
    // through a router whose network state is newer.
    const chosen = addressesOf(serving.length > 0 ? serving : others).slice(0, OTHER_TASKS_MAX);
    if (chosen.length === 0) continue;
    for (const address of addressesOf(own)) names.push([otherVersionName(address), chosen]);
  }
  return names;
}
