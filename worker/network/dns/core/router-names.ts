/**
 * The names by which this host's router finds the tasks of a service. It asks for them several times a
 * second, so a change of tasks needs no change of its configuration, and no running `skepd`.
 */
import type { ServiceId } from "../../../../shared/model/ids.js";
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

/**
 * Leads to tasks of the same service with another version than the task at this address.
 * @param address may be a placeholder of Caddy
 */
export function otherVersionName(address: string): string {
  return `other.${address}.${ZONE}`;
}

/** While no canary serves, the requests for canaries go to the other tasks. */
export function withRouterNames(state: DnsState, { networks }: NodeNetworks): DnsState {
  const endpoints = networks.flatMap((network) => network.endpoints);
  const names = otherVersionNames(endpoints);
  const services = new Set<ServiceId>();
  for (const { addresses, routed, state: health } of endpoints) {
    if (routed === undefined || health !== "serving") continue;
    const name = poolName(routed.serviceId, routed.pool);
    const own = addresses.filter((address) => !isIpv6(address));
    if (names.get(name)?.push(...own) === undefined) names.set(name, own);
    services.add(routed.serviceId);
  }
  for (const id of services)
    if (!names.has(poolName(id, "canary")))
      names.set(poolName(id, "canary"), names.get(poolName(id, "main")) ?? []);
  const client = { addresses: [ROUTER], networkIds: [ZONE], resolvers: [] };
  return {
    ...state,
    listen: [...state.listen, ADDRESS],
    networks: [...state.networks, { networkId: ZONE, name: ZONE, names: [...names], pointers: [] }],
    clients: [...state.clients, { ...client, namespace: "programmed", fallback: "unreachable" }],
  };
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
