/**
 * The path of packets from one task to another according to the cluster state: the resolved name,
 * and the hosts and devices in between.
 */
import { isIP } from "node:net";

import type { NetworkServiceInfo, PeerInfo } from "../../../shared/docker-api/network.js";
import { BadValueError } from "../../errors.js";

const PORT_MAX = 65_535;

/** An endpoint of a task on a network. */
export interface TaskEndpoint {
  readonly name: string;
  readonly host: string;
  readonly address: string;
  readonly state: string;
  /** The host name of its container, if its service gives it one. */
  readonly hostname?: string | undefined;
}

/** A network of the traced task; `services` and `peers` as in `network inspect --verbose`. */
export interface TracedNetwork {
  readonly name: string;
  readonly vni: number;
  readonly services: Readonly<Record<string, NetworkServiceInfo>>;
  readonly peers: readonly PeerInfo[];
}

export interface TraceTarget {
  readonly network: TracedNetwork;
  /** What the name resolves to, for the user. */
  readonly description: string;
  /** Present if the name resolves to a virtual address. */
  readonly vip?: string;
  readonly endpoints: readonly TaskEndpoint[];
}

/** @throws BadValueError */
export function parseTarget(text: string): { readonly host: string; readonly port: number } {
  const at = text.lastIndexOf(":");
  const port = Number(text.slice(at + 1));
  if (at < 1 || !Number.isInteger(port) || port < 1 || port > PORT_MAX)
    throw new BadValueError(`invalid target ${text}: expected NAME:PORT or ADDRESS:PORT`);
  // An IPv6 address may stand in brackets before its port.
  return { host: text.slice(0, at).replace(/^\[(.*)\]$/, "$1"), port };
}

/**
 * @param host a name or an address
 * @returns undefined if no network of the task has it
 */
export function findTarget(
  host: string,
  networks: readonly TracedNetwork[],
): TraceTarget | undefined {
  const name = host.toLowerCase();
  for (const network of networks) {
    const bare = name.endsWith(`.${network.name}`) ? name.slice(0, -network.name.length - 1) : name;
    // As in DNS, the name of a service takes precedence over an equal alias.
    const services = Object.entries(network.services);
    const named = services.filter(([service]) => service.toLowerCase() === bare);
    const others = services.filter((entry) => !named.includes(entry));
    for (const [service, info] of [...named, ...others]) {
      const found = targetInService(network, service, info, bare);
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

export function describeMissingTarget(host: string, fromHost: string, networks: string): string {
  const explanation =
    isIP(host) === 0
      ? `the resolvers of ${fromHost} answer the query`
      : "this command traces only addresses of services and tasks";
  return `${host} is not on any network of the task (${networks}): ${explanation}`;
}

function targetInService(
  network: TracedNetwork,
  service: string,
  info: NetworkServiceInfo,
  name: string,
): TraceTarget | undefined {
  // Release 0.1.0 sends all addresses in one field.
  const vips = info.VirtualIPs ?? (info.VIP ?? "").split(" ").filter((vip) => vip !== "");
  const own = [service, ...(info.Aliases ?? [])].map((known) => known.toLowerCase());
  const vip =
    vips.find((address) => address === name) ?? (own.includes(name) ? vips[0] : undefined);
  const endpointsIn = (family: string, tasks = info.Tasks ?? []): TaskEndpoint[] =>
    tasks.map((task) => endpointOf(task, (address) => isIpv6(address) === isIpv6(family)));
  const { Alias, VirtualIPs = [] } = info.Primary ?? {};
  const primaryVip = VirtualIPs.find(
    (address) => address === vip || address === name || Alias === name,
  );
  if (primaryVip !== undefined) {
    const description = `${primaryVip} is the virtual address of the primary of ${service} on ${network.name}`;
    const primary = info.Tasks?.filter(({ Info }) => Info?.["Role"] === "primary");
    return { network, description, vip: primaryVip, endpoints: endpointsIn(primaryVip, primary) };
  }
  if (vip !== undefined) {
    const description = `${vip} is the virtual address of service ${service} on ${network.name}`;
    return { network, description, vip, endpoints: endpointsIn(vip) };
  }
  if (own.some((known) => name === known || name === `tasks.${known}`)) {
    const description = `${name} is each task of service ${service} on ${network.name}`;
    return { network, description, endpoints: endpointsIn(ANY_IPV4) };
  }
  const endpoints = endpointsIn(name).filter((endpoint) =>
    [endpoint.name, endpoint.hostname, endpoint.address].some(
      (known) => known?.toLowerCase() === name,
    ),
  );
  if (endpoints.length === 0) return undefined;
  const tasks = endpoints.map((endpoint) => endpoint.name).join(", ");
  return { network, description: `${name} is task ${tasks} on ${network.name}`, endpoints };
}

/** This address only selects the family IPv4. */
const ANY_IPV4 = "0.0.0.0";

function isIpv6(address: string): boolean {
  return address.includes(":");
}

function endpointOf(
  task: NonNullable<NetworkServiceInfo["Tasks"]>[number],
  isRequested: (address: string) => boolean,
): TaskEndpoint {
  const { Name: name = "", EndpointIP: first = "", Info: info = {} } = task;
  const address = (task.EndpointIPs ?? first.split(" ")).find(isRequested) ?? first;
  const { Host: host = "", Hostname: hostname, State: state = "" } = info;
  return { name, address, host, state, hostname };
}

/** Devices and host on the path from a task on `fromHost`. */
export function describePath(
  endpoint: TaskEndpoint,
  fromHost: string,
  { vni, peers }: TracedNetwork,
): string {
  if (endpoint.host === fromHost) return `same host, over the bridge skep${vni}`;
  const underlay = peers.find(({ Name: name }) => name === endpoint.host)?.IP;
  if (underlay === undefined) return `${endpoint.host} is not a peer of this network: unreachable`;
  return `${endpoint.host} (${underlay}), over the bridge skep${vni} and the VXLAN device skvx${vni} (VNI ${vni})`;
}
