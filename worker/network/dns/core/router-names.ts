/**
 * The names by which this host's router finds the tasks of a service. It asks for them several times a
 * second, so a change of tasks needs no change of its configuration, and no running `skepd`.
 */
import type { ServiceId } from "../../../../shared/model/ids.js";
import {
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

/** @param pool may be a placeholder of Caddy */
export function poolName(serviceId: ServiceId, pool: RoutedTask["pool"] | `{${string}}`): string {
  return `${pool}.${serviceId}.${ZONE}`;
}

/** While no canary serves, the requests for canaries go to the other tasks. */
export function withRouterNames(state: DnsState, { networks }: NodeNetworks): DnsState {
  const names = new Map<string, string[]>();
  const services = new Set<ServiceId>();
  for (const { addresses, routed, state: health } of networks.flatMap((one) => one.endpoints)) {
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
