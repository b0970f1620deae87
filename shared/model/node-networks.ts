/**
 * The network state that a node receives: the networks of its tasks and of the services whose standby
 * it is, the ingress network, and the published ports. The node computes its kernel configuration and its
 * DNS records from this alone.
 * Addresses are plain text, IPv4 or IPv6.
 */
import type { Encryption } from "./encryption-switch.js";
import type { NodeId, ServiceId, TaskId } from "./ids.js";
import type { NetworkKey } from "./network-key.js";
import type { PortProtocol } from "./task.js";

export interface NodeNetworks {
  /** Where other nodes send overlay traffic for this node. */
  readonly underlay: Underlay;
  readonly networks: readonly OverlayNetwork[];
  readonly ports: readonly IngressPort[];
  /**
   * Keys of encrypted networks; absent if the node has none. Must not reach a disk or a log line.
   */
  readonly keys?: readonly NetworkKey[];
}

export interface Underlay {
  /** This host's source and destination address for VXLAN packets. */
  readonly address: string;
  /** UDP, the same on all nodes. */
  readonly port: number;
}

export interface OverlayNetwork {
  readonly networkId: string;
  readonly name: string;
  readonly vni: number;
  /** `ingress`: the network that carries traffic of published ports. */
  readonly kind: "overlay" | "ingress";
  /** `closed`: no access to networks outside the cluster (Docker's `--internal`). */
  readonly exit: "open" | "closed";
  /** This host encrypts its packets to other hosts with IPsec ESP; absent: it does not. */
  readonly encryption?: "esp";
  /** During a switch, the host accepts packets with and without encryption. */
  readonly accepts?: "both";
  /** During a switch, the host reports this text once it has applied this state. */
  readonly switchStep?: string;
  /**
   * Whether a network that has been switched was created with encryption. It keeps the MTU of its
   * creation, because running containers keep theirs.
   */
  readonly createdWith?: Encryption;
  /** The node only shows this and the labels in `network inspect`. The managers decide who may attach. */
  readonly access?: "attachable";
  readonly labels?: Readonly<Record<string, string>>;
  readonly subnets: readonly Subnet[];
  /** Set by the user; otherwise derived from the underlay's MTU. */
  readonly mtu?: number;
  /** MAC address of this node's gateway; other nodes derive it. */
  readonly gatewayMac: string;
  readonly peers: readonly Peer[];
  /** Endpoints on all nodes, whatever the state of their tasks. */
  readonly endpoints: readonly Endpoint[];
  readonly services: readonly NetworkService[];
}

export interface Subnet {
  /** `10.240.1.0/24` */
  readonly cidr: string;
  /** This node's own address in it. */
  readonly gateway: string;
}

/** Another node on the same network. */
export interface Peer {
  readonly nodeId: NodeId;
  readonly underlay: string;
  readonly gatewayMac: string;
  /** The peer's own addresses, one in each subnet. */
  readonly gateways: readonly string[];
  /** The peer's `host:port`, if it is a manager. Managers send it since release 0.4.0. */
  readonly manager?: string;
  /**
   * Set if the peer is down, so that routers do not expect to reach it. It is absent in a cluster
   * without routes, and before release 0.4.0.
   */
  readonly node?: "down";
}

export interface Endpoint {
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  readonly mac: string;
  readonly addresses: readonly string[];
  /** DNS names of the task itself: task name, container id and host name. */
  readonly names: readonly string[];
  /** `silent`: not running or not healthy. Only its host name can resolve to it, and only if no other endpoint has that name. */
  readonly state: "serving" | "silent";
  /** Set if the task's node is down. Connections to the task are then reset. */
  readonly node?: "down";
  /** Set beside `node` if the host shuts down gracefully, so that the task may still run. Absent up to release 0.5.0. */
  readonly shutsDown?: true;
  /**
   * Set for containers that users attached; `taskId` is then the attachment's id. Absent for tasks.
   */
  readonly kind?: "attachment";
  /** Set if routers reach the task at this endpoint. */
  readonly routed?: RoutedTask;
  /** Connections that were meant for the primary of its service, and lead here, are reset. */
  readonly role?: "standby";
  /**
   * The task's host name, while that name does not lead to the task. Queries for it are not
   * forwarded.
   */
  readonly withheldName?: string;
  /**
   * The task searches its networks for a name in ascending order of this number. Absent: 0, as for all
   * networks from a manager up to release 0.4.0.
   */
  readonly lookupRank?: number;
}

export interface RoutedTask {
  readonly serviceId: ServiceId;
  readonly revision: number;
  /** An earlier revision whose containers are the same, as after a rollback. Absent up to release 0.4.0. */
  readonly firstRevision?: number;
  /** `canary`: it gets only the requests that routers choose for canaries. */
  readonly pool: "main" | "canary";
}

export interface NetworkService {
  readonly serviceId: ServiceId;
  readonly name: string;
  readonly aliases: readonly string[];
  /** Empty in `dnsrr` mode, where the service's names resolve to its tasks. */
  readonly vips: readonly string[];
  /**
   * Addresses of the tasks that accept new connections: running, healthy, and not about to stop.
   */
  readonly backends: readonly string[];
  /**
   * Set if `backends` has only the primary; `members` are then the addresses for `tasks.NAME`. An additional
   * alias is a second entry of its service, which earlier releases understand too.
   */
  readonly primaryOf?: { readonly members: readonly string[] };
}

export interface IngressPort {
  readonly protocol: PortProtocol;
  readonly publishedPort: number;
  readonly targetPort: number;
  /**
   * `local`: a node with tasks of the service forwards only to them, which preserves the client's
   * address.
   */
  readonly spread: "cluster" | "local";
  readonly backends: readonly IngressBackend[];
  /** The only addresses of hosts that answer on the port. Absent: all. */
  readonly hostAddresses?: readonly string[];
}

export interface IngressBackend {
  /** Address on the ingress network. */
  readonly address: string;
  readonly nodeId: NodeId;
}

/** Identifies a task's version. Revisions with the same containers look the same to a visitor. */
export function versionOf({ firstRevision, revision }: RoutedTask): number {
  return firstRevision ?? revision;
}

export function isIpv6(address: string): boolean {
  return address.includes(":");
}

export function usesIpsec({
  accepts,
  encryption,
}: Pick<OverlayNetwork, "accepts" | "encryption">): boolean {
  return encryption !== undefined || accepts !== undefined;
}

/** Whether the host drops clear text. Then every host that is not down has stopped sending any. */
export function requiresEncryption({ accepts, encryption }: OverlayNetwork): boolean {
  return encryption !== undefined && accepts === undefined;
}

export function hasIpv6(networks: NodeNetworks["networks"]): boolean {
  return networks.some(({ subnets }) => subnets.some(({ cidr }) => isIpv6(cidr)));
}

/**
 * Removes the node itself from its peers: the managers keep one list for all nodes of a network.
 */
export function withoutOwnPeers(node: NodeNetworks): NodeNetworks {
  const networks = node.networks.map((network) => ({
    ...network,
    peers: network.peers.filter(({ gatewayMac }) => gatewayMac !== network.gatewayMac),
  }));
  return { ...node, networks };
}
