/**
 * Cluster networks: the user's spec, the allocated subnets, and the addresses that tasks, services
 * and nodes have on them. Also the names of the predefined networks that exist on every host.
 */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { NetworkCreateRequest } from "../docker-api/network.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import type { NetworkId } from "./ids.js";
import type { Revision } from "./revision.js";

export const MTU_OPTION = "com.docker.network.driver.mtu";

/** Limit for larger subnets: each address in use costs memory, and no cluster has more tasks. */
export const ADDRESSES_MAX = 1n << 24n;

export interface Network {
  readonly id: NetworkId;
  /** Sequence number of the store at the last change by a user. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The user's spec with its defaults; allocated subnets are in `subnets`. */
  readonly spec: NetworkCreateRequest;
  /** VXLAN network identifier, unique in the cluster. */
  readonly vni: number;
  /** The subnets, in the order in which addresses are allocated. */
  readonly subnets: readonly NetworkSubnet[];
  /**
   * Set when a user removes the network. Its name is free again and no new tasks join it, but its
   * VXLAN id and subnets stay reserved until its last task has ended.
   */
  readonly removedAtMs?: number;
}

export interface NetworkSubnet {
  /** `10.240.1.0/24`, with the lowest address of the subnet. */
  readonly cidr: string;
  /** Addresses are allocated from this part of the subnet only. */
  readonly range?: string;
  /**
   * The gateway address in the user's spec, which is never assigned. Nodes have gateway addresses
   * of their own.
   */
  readonly gateway?: string;
}

/** The addresses have no prefix length. There is one per family, and for nodes one per subnet. */
export interface NetworkAddresses {
  readonly networkId: NetworkId;
  readonly addresses: readonly string[];
}

/** The ports and virtual IPs assigned to a service. */
export interface ServiceEndpoint {
  /** All ports of the spec; ingress ports have their assigned numbers. */
  readonly ports: readonly EndpointPortConfig[];
  readonly vips: readonly NetworkAddresses[];
  /** The virtual IPs of an additional alias that leads to the service's primary. */
  readonly primaryVips?: readonly NetworkAddresses[];
  /** Why the allocation failed; shown on the service's tasks. */
  readonly error?: string;
}

export function allVips(endpoint: ServiceEndpoint | undefined): readonly NetworkAddresses[] {
  const { primaryVips, vips = [] } = endpoint ?? {};
  return primaryVips === undefined ? vips : [...vips, ...primaryVips];
}

/** Networks that exist on every host without being created. */
export const PREDEFINED_NETWORKS: readonly string[] = ["host", "none", "bridge"];

/** Label on the engine's copy of a cluster network: the network's id. */
export const ENGINE_NETWORK_LABEL = "skep.network.id";
/** Label on the engine's copy of a cluster network: the network's name. */
export const ENGINE_NETWORK_NAME_LABEL = "skep.network.name";

/** Ids of the cluster networks in a stored template. */
export function overlayTargets({ Networks: networks = [] }: TaskSpec): readonly NetworkId[] {
  const targets = networks.map(({ Target: target = "" }) => target);
  return [...new Set(targets)].filter((target) => !isPredefined(target)) as NetworkId[];
}

function isPredefined(target: string): boolean {
  return PREDEFINED_NETWORKS.includes(target);
}

/** Docker's overlay driver encrypts if the option is present, whatever its value. */
export const ENCRYPTED_OPTION = "encrypted";

/** Whether packets of the network are encrypted between hosts. */
export function isEncrypted({ spec }: Pick<Network, "spec">): boolean {
  return Object.hasOwn(spec.Options ?? {}, ENCRYPTED_OPTION);
}

/** Whether tasks of the revision are on one of these networks. */
export function isOnNetwork(
  { mesh, template }: Pick<Revision, "mesh" | "template">,
  networks: readonly Network[],
): boolean {
  if (networks.length === 0) return false;
  const targets = overlayTargets(template);
  return networks.some(
    (network) => targets.includes(network.id) || (isIngress(network) && mesh !== undefined),
  );
}

/** Routers reach a task on its first network, or on the ingress network if it has no other. */
export function isRouteNetwork(
  { template }: Pick<Revision, "template">,
  network: Network,
): boolean {
  const [first] = overlayTargets(template);
  return first === undefined ? isIngress(network) : first === network.id;
}

/** Network plugins that a node must list to run tasks of the revision. */
export function requiredNetworkPlugins({
  mesh,
  template,
}: Pick<Revision, "mesh" | "template">): readonly string[] {
  const isOnNetworks = mesh !== undefined || overlayTargets(template).length > 0;
  return isOnNetworks ? ["overlay"] : [];
}

/** Removed networks are invisible to users and unavailable to new tasks. */
export function isRemoved(network: Network): boolean {
  return network.removedAtMs !== undefined;
}

export function isIngress(network: Network): boolean {
  return network.spec.Ingress === true;
}

/** The name of a network; the API accepts none without one. */
export function networkName({ Name: name = "" }: NetworkCreateRequest): string {
  return name;
}

export function isSameAddresses(
  first: NetworkAddresses,
  other: NetworkAddresses | undefined,
): boolean {
  return (
    first === other ||
    (first.networkId === other?.networkId && first.addresses.join() === other.addresses.join())
  );
}
