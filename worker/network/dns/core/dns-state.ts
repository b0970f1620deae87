/**
 * State of the DNS server: the names on each network, the clients by address, and the addresses to
 * listen on. Computed as a whole from the node's networks and written to a file for a process that
 * outlives this one, so it is plain JSON.
 */
import type { TaskId } from "../../../../shared/model/ids.js";
import { offsetIn, rangeOf } from "../../../../shared/model/ip-address.js";
import type {
  Endpoint,
  NodeNetworks,
  OverlayNetwork,
} from "../../../../shared/model/node-networks.js";
import { type Attachment, attachmentsByTask, subnetsOf } from "../../core/task-attachments.js";
import type { ProxiedPort } from "../../ipv6/core/proxied-ports.js";

/**
 * Port on the gateway addresses. Queries to port 53 are redirected to it, because other programs use
 * that port on all addresses of a host. Outside of the ranges of published and of ephemeral ports.
 */
export const GATEWAY_PORT = 61_053;

/** The engine's resolver in each container. */
export const ENGINE_RESOLVER = "127.0.0.11";

/**
 * This file lies next to the server's state. It names the process that serves, and the one that it
 * replaces.
 */
export const PROCESS_FILE = "dns-server.json";

export interface DnsState {
  /** This node's gateway address on each network. */
  readonly listen: readonly string[];
  readonly networks: readonly NetworkNames[];
  readonly clients: readonly DnsClient[];
  /** The ports of the IPv6 proxy, which runs in the same process. Absent before release 0.3.0. */
  readonly ipv6Ports?: readonly ProxiedPort[];
}

export interface NetworkNames {
  readonly networkId: string;
  readonly name: string;
  /** The names in lower case, each with its addresses. The names of services come first. */
  readonly names: readonly (readonly [string, readonly string[]])[];
  /** Reverse lookup: one name for each address. */
  readonly pointers: readonly (readonly [string, string])[];
  /** Host names of tasks that have no address now. Absent before release 0.4.0. */
  readonly withheld?: readonly { readonly name: string; readonly isDown: boolean }[];
  /** Further addresses of names, which only a few of the answers have. Absent up to release 0.4.0. */
  readonly occasional?: NetworkNames["names"];
}

/** A DNS client: a task of this node. */
export interface DnsClient {
  readonly addresses: readonly string[];
  /** The task's networks, in lookup order. */
  readonly networkIds: readonly string[];
  /** `programmed`: virtual addresses work in its namespace. Queries are held before that. */
  readonly namespace: "programmed" | "bare";
  /** These resolvers are asked for external names, in this order. */
  readonly resolvers: readonly string[];
  /**
   * `host`: without resolvers of its own, the task uses those of the host. `unreachable`: unknown names
   * have an address to which connections fail at once.
   */
  readonly fallback: "host" | "none" | "unreachable";
  /** Absent until the task runs, and for one that is answered on the gateway address only. */
  readonly process?: ClientProcess;
}

/** Identifies the network namespace in which the server answers the task's queries. */
export interface ClientProcess {
  readonly pid: number;
  /** How often the namespace lost its rules. */
  readonly repairs: number;
  /** The task's name servers, for which the server answers. */
  readonly gateways: readonly string[];
}

/** What is known of a task besides its networks. */
export interface TaskDns extends Pick<DnsClient, "namespace"> {
  /** The resolvers that the user has chosen. */
  readonly resolvers: readonly string[];
  readonly process?: Omit<ClientProcess, "gateways">;
}

/** Release 0.1.0 had the clients under another name, all with the host's resolvers. */
interface FormerState extends Omit<DnsState, "clients"> {
  readonly askers: readonly Omit<DnsClient, "fallback">[];
}

export function parseDnsState(text: string): DnsState {
  const state = JSON.parse(text) as DnsState | FormerState;
  if ("clients" in state) return state;
  const { askers, ...others } = state;
  return { ...others, clients: askers.map((client) => ({ ...client, fallback: "host" })) };
}

/**
 * @param tasks of this node that have a namespace or will have one soon
 * @param networks if already computed
 */
export function dnsState(
  node: NodeNetworks,
  tasks: ReadonlyMap<TaskId, TaskDns>,
  networks: readonly NetworkNames[] = networkNames(node),
): DnsState {
  const clients: DnsClient[] = [];
  for (const [taskId, attachments] of attachmentsByTask(node, tasks)) {
    const task = tasks.get(taskId);
    if (task !== undefined) clients.push(clientOf(attachments, task));
  }
  return {
    listen: node.networks.flatMap(({ subnets }) => subnets.map(({ gateway }) => gateway)),
    networks,
    clients,
  };
}

/** The larger part of the state, which does not depend on this host's tasks. */
export function networkNames({ networks }: NodeNetworks): readonly NetworkNames[] {
  return networks.map((network) => ({
    networkId: network.networkId,
    name: network.name.toLowerCase(),
    names: [...namesOf(network)],
    pointers: pointersOf(network),
    withheld: network.endpoints
      .filter(({ withheldName }) => withheldName !== undefined)
      .map(({ node, withheldName = "" }) => ({
        name: withheldName.toLowerCase(),
        isDown: node === "down",
      })),
  }));
}

/** A name leads to endpoints that are not serving only if it is their own, and nothing else has it. */
function namesOf({ services, endpoints }: OverlayNetwork): Map<string, readonly string[]> {
  const names = new Map<string, readonly string[]>();
  for (const { name, vips, backends, primaryOf } of services) {
    names.set(name.toLowerCase(), vips.length > 0 ? vips : backends);
    names.set(`tasks.${name.toLowerCase()}`, primaryOf?.members ?? backends);
  }
  const shared = new Map<string, readonly string[]>();
  const addShared = (name: string, addresses: readonly string[]): void => {
    const key = name.toLowerCase();
    const known = shared.get(key);
    shared.set(key, known === undefined ? addresses : [...new Set([...known, ...addresses])]);
  };
  for (const { aliases, vips, backends, primaryOf } of services) {
    for (const alias of aliases) {
      addShared(alias, vips.length > 0 ? vips : backends);
      addShared(`tasks.${alias}`, primaryOf?.members ?? backends);
    }
  }
  // A service's name has priority over equal aliases.
  for (const some of [
    endpoints.filter(isServing),
    endpoints.filter((endpoint) => !isServing(endpoint)),
  ]) {
    for (const { names: own, addresses } of some)
      for (const name of own) addShared(name, addresses);
    for (const [name, addresses] of shared) if (!names.has(name)) names.set(name, addresses);
  }
  return names;
}

function pointersOf({ services, endpoints, name: network }: OverlayNetwork): [string, string][] {
  const pointers = services.flatMap(({ name, vips }) =>
    vips.map((vip): [string, string] => [vip, `${name}.${network}`]),
  );
  for (const { names, addresses } of endpoints.filter(isServing)) {
    const [name] = names;
    if (name === undefined) continue;
    for (const address of addresses) pointers.push([address, `${name}.${network}`]);
  }
  return pointers;
}

function isServing({ state }: Endpoint): boolean {
  return state === "serving";
}

function clientOf(attachments: readonly Attachment[], task: TaskDns): DnsClient {
  const { namespace, process, resolvers } = task;
  const networks = attachments
    .toSorted((a, b) => (a.endpoint.lookupRank ?? 0) - (b.endpoint.lookupRank ?? 0))
    .map(({ network }) => network);
  const isInternal = networks.every(({ exit }) => exit === "closed");
  const reachable = resolvers.flatMap((address) => backendsOf(networks, address) ?? [address]);
  return {
    addresses: attachments.flatMap(({ endpoint }) => endpoint.addresses),
    networkIds: networks.map(({ networkId }) => networkId),
    namespace,
    // The server asks from the host, which would reach what an internal network must not.
    resolvers: isInternal ? reachable.filter((address) => isWithin(networks, address)) : reachable,
    fallback: isInternal || resolvers.length > 0 ? "none" : "host",
    ...(process !== undefined && {
      process: { ...process, gateways: gatewaysOf(attachments) },
    }),
  };
}

/** The name servers of a task: this node's gateway on each of its networks. */
export function gatewaysOf(attachments: readonly Attachment[]): readonly string[] {
  return attachments
    .map(({ network, endpoint }) => subnetsOf(network, endpoint)[0]?.gateway)
    .filter((gateway) => gateway !== undefined);
}

/** A virtual address exists only in the tasks' namespaces. */
function backendsOf(
  networks: readonly OverlayNetwork[],
  address: string,
): readonly string[] | undefined {
  const services = networks.flatMap((network) => network.services);
  return services.find(({ vips }) => vips.includes(address))?.backends;
}

function isWithin(networks: readonly OverlayNetwork[], address: string): boolean {
  const subnets = networks.flatMap((network) => network.subnets);
  return subnets.some(({ cidr }) => offsetIn(rangeOf(cidr), address) !== undefined);
}
