/**
 * The names by which this host's router finds the tasks of a service. It asks for them several times a
 * second, so a change of tasks needs no change of its configuration, and no running `skepd`.
 */
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import {
  type Endpoint,
  isIpv6,
  type NodeNetworks,
  type RoutedTask,
} from "../../../../shared/model/node-networks.js";
import { type DnsState, GATEWAY_PORT } from "./dns-state.js";

const ADDRESS = "127.0.6.5";
export const ROUTER_RESOLVER = `${ADDRESS}:${GATEWAY_PORT}`;

/** The source address of queries from the host itself. */
const ROUTER = "127.0.0.1";
const ZONE = "routes";
/** Each task of a service has such a name during an update, so their size must not grow with the service. */
const OTHER_TASKS_MAX = 4;

/** @param pool may be a placeholder of Caddy */
export function poolName(serviceId: ServiceId, pool: RoutedTask["pool"] | `{${string}}`): string {
  return `${pool}.${serviceId}.${ZONE}`;
}

/** Leads to the tasks of a pool that get a request's first attempt: those that are not slow. */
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

/** While no canary serves, the requests for canaries go to the other tasks. */
export function withRouterNames(
  state: DnsState,
  { networks }: NodeNetworks,
  slowTasks: ReadonlySet<TaskId>,
): DnsState {
  const endpoints = networks.flatMap((network) => network.endpoints);
  const names = otherVersionNames(endpoints);
  const occasional = new Map<string, string[]>();
  const prefer = (name: string, tasks: readonly Endpoint[]): void => {
    const fast = tasks.filter(({ taskId }) => !slowTasks.has(taskId));
    const slow = tasks.filter(({ taskId }) => slowTasks.has(taskId));
    names.set(name, addressesOf(fast.length > 0 ? fast : slow));
    // The few requests that a slow task still gets show when it has recovered.
    if (fast.length > 0 && slow.length > 0) occasional.set(name, addressesOf(slow));
  };
  for (const [serviceId, tasks] of routedByService(endpoints)) {
    const serving = tasks.filter((task) => task.state === "serving");
    const main = serving.filter(({ routed }) => routed.pool === "main");
    const canaries = serving.filter(({ routed }) => routed.pool === "canary");
    const pools = { main, canary: canaries.length > 0 ? canaries : main };
    for (const pool of ["main", "canary"] as const) {
      if (pools[pool].length === 0) continue;
      names.set(poolName(serviceId, pool), addressesOf(pools[pool]));
      prefer(preferredName(poolName(serviceId, pool)), pools[pool]);
    }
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

type RoutedEndpoint = Endpoint & { readonly routed: RoutedTask };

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

function addressesOf(tasks: readonly Endpoint[]): string[] {
  return tasks.flatMap(({ addresses }) => addresses.filter((address) => !isIpv6(address)));
}

interface VersionTasks {
  readonly serving: string[];
  readonly silent: string[];
}

function otherVersionNames(endpoints: readonly Endpoint[]): Map<string, string[]> {
  const names = new Map<string, string[]>();
  for (const versions of tasksByVersion(endpoints).values()) {
    for (const [revision, own] of versions) {
      const others = [...versions].filter(([other]) => other !== revision);
      const serving = others.flatMap(([, tasks]) => tasks.serving);
      // A former version runs for a moment after its last page. A later one may never have been ready.
      const former = others
        .filter(([other]) => other < revision)
        .flatMap(([, tasks]) => tasks.silent);
      const chosen = (serving.length > 0 ? serving : former).slice(0, OTHER_TASKS_MAX);
      if (chosen.length === 0) continue;
      for (const address of [...own.serving, ...own.silent])
        names.set(otherVersionName(address), chosen);
    }
  }
  return names;
}

/** The addresses of each service by revision, without those of canaries that have their own visitors. */
function tasksByVersion(endpoints: readonly Endpoint[]): Map<ServiceId, Map<number, VersionTasks>> {
  const services = new Map<ServiceId, Map<number, VersionTasks>>();
  for (const { addresses, node, routed, state } of endpoints) {
    if (routed?.pool !== "main" || node === "down") continue;
    const versions = services.get(routed.serviceId) ?? new Map<number, VersionTasks>();
    const tasks = versions.get(routed.revision) ?? { serving: [], silent: [] };
    tasks[state].push(...addresses.filter((address) => !isIpv6(address)));
    services.set(routed.serviceId, versions.set(routed.revision, tasks));
  }
  return services;
}
