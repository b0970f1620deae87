/**
 * Computes the network state of each node incrementally from the store's events. An event marks the
 * affected objects as dirty, and an update recomputes only these: a task affects its service, the
 * service's networks and their nodes. Unchanged parts keep their object identity, down to single
 * endpoint lists, so that comparing references is enough.
 */
import type { Attachment } from "../../../../shared/model/attachment.js";
import { type Cluster, dataPathOf } from "../../../../shared/model/cluster.js";
import type { NetworkId, NodeId, ServiceId } from "../../../../shared/model/ids.js";
import { offsetIn, rangeOf } from "../../../../shared/model/ip-address.js";
import { macOf } from "../../../../shared/model/mac-address.js";
import {
  isEncrypted,
  isIngress,
  MTU_OPTION,
  type Network,
  networkName,
} from "../../../../shared/model/network.js";
import type { NetworkKey } from "../../../../shared/model/network-key.js";
import {
  hasNetworkPlugin,
  isDown,
  type Node,
  underlayAddress,
} from "../../../../shared/model/node.js";
import type {
  IngressPort,
  NodeNetworks,
  OverlayNetwork,
  Peer,
  Subnet,
} from "../../../../shared/model/node-networks.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { attachedEndpoints } from "./attached-endpoints.js";
import {
  endpointsOfService,
  hasEndpoints,
  NO_ENDPOINTS,
  reuseUnchanged,
  type ServiceEndpoints,
  servicesWithEndpoints,
} from "./service-endpoints.js";

/**
 * The part of a network's state that is equal for all its nodes. Its peers include the receiving
 * node.
 */
type SharedPart = Pick<OverlayNetwork, "peers" | "endpoints" | "services">;

const NO_KEYS: readonly NetworkKey[] = [];
const NO_PORTS: readonly IngressPort[] = [];
/** Labels travel with every change of a network. Workers show longer ones as absent. */
const LABEL_CHARACTERS_MAX = 2_048;

export class NodeNetworksIndex {
  readonly #services = new Map<ServiceId, ServiceEndpoints>();
  readonly #servicesByNetwork = new SetMultimap<NetworkId, ServiceId>();
  readonly #nodesByNetwork = new SetMultimap<NetworkId, NodeId>();
  readonly #publishers = new Set<ServiceId>();
  readonly #sharedParts = new Map<NetworkId, SharedPart>();
  #ports: readonly IngressPort[] = [];
  readonly #states = new Map<NodeId, NodeNetworks>();
  readonly #dirtyServices = new Set<ServiceId>();
  readonly #dirtyNetworks = new Set<NetworkId>();
  readonly #dirtyNodes = new Set<NodeId>();
  #arePortsDirty = false;
  /** Only routers need to know which peers are down, and each such change is sent to all nodes. */
  #hasRouter = false;

  constructor(view: StoreView) {
    for (const id of servicesWithEndpoints(view)) this.#dirtyServices.add(id);
    for (const node of view.nodes()) this.#observeNode(undefined, node);
    this.update(view);
  }

  get isDirty(): boolean {
    return (
      this.#arePortsDirty ||
      this.#dirtyServices.size + this.#dirtyNetworks.size + this.#dirtyNodes.size > 0
    );
  }

  /** Undefined for a node that cannot use cluster networks. As of the last update. */
  of(nodeId: NodeId): NodeNetworks | undefined {
    return this.#states.get(nodeId);
  }

  /** @param view the state after the event */
  observe(event: StoreEvent, view: StoreView): void {
    switch (event.type) {
      case "cluster":
        if (hasSameDataPath(event.before, event.after)) return;
        for (const nodeId of this.#states.keys()) this.#dirtyNodes.add(nodeId);
        return;
      case "network":
        this.#markNetwork((event.after ?? event.before)?.id);
        return;
      case "node":
        this.#observeNode(event.before, event.after);
        if (isDown(event.before) !== isDown(event.after)) this.#markTasksOf(event, view);
        return;
      case "attachment":
        this.#markAttachment(event.before, event.after);
        return;
      case "service":
        this.#markService((event.after ?? event.before)?.id);
        return;
      case "task":
        if (hasEndpoints(event.before) || hasEndpoints(event.after))
          this.#markService((event.after ?? event.before)?.serviceId);
        return;
      case "revision":
      case "secret":
      case "config":
      case "registryCredential":
      case "image":
      case "record":
      case "backup":
        return;
    }
  }

  /** @returns the nodes whose network state has changed */
  update(view: StoreView): ReadonlySet<NodeId> {
    const hasRouter = view.serviceByName(ROUTER_SERVICE) !== undefined;
    if (hasRouter !== this.#hasRouter) for (const { id } of view.networks()) this.#markNetwork(id);
    this.#hasRouter = hasRouter;
    for (const id of this.#dirtyServices) this.#settleService(id, view);
    this.#dirtyServices.clear();
    for (const id of this.#dirtyNetworks) this.#settleNetwork(id, view);
    if (this.#arePortsDirty) this.#settlePorts(view);
    this.#dirtyNetworks.clear();
    this.#arePortsDirty = false;
    const changed = new Set<NodeId>();
    for (const id of this.#dirtyNodes) if (this.#settleNode(id, view)) changed.add(id);
    this.#dirtyNodes.clear();
    return changed;
  }

  #markNetwork(id: NetworkId | undefined): void {
    if (id !== undefined) this.#dirtyNetworks.add(id);
  }

  #markService(id: ServiceId | undefined): void {
    if (id !== undefined) this.#dirtyServices.add(id);
  }

  #observeNode(before: Node | undefined, after: Node | undefined): void {
    const id = (after ?? before)?.id;
    if (id === undefined) return;
    const hasMoved = (before && underlayAddress(before)) !== (after && underlayAddress(after));
    const hasChangedSupport = hasOverlays(before) !== hasOverlays(after);
    const isSamePeer =
      before?.gateways === after?.gateways &&
      before?.manager?.address === after?.manager?.address &&
      (!this.#hasRouter || isDown(before) === isDown(after));
    if (isSamePeer && !hasMoved && !hasChangedSupport) return;
    this.#dirtyNodes.add(id);
    for (const { networkId } of before?.gateways ?? []) {
      this.#nodesByNetwork.delete(networkId, id);
      this.#dirtyNetworks.add(networkId);
    }
    for (const { networkId } of after?.gateways ?? []) {
      this.#nodesByNetwork.add(networkId, id);
      this.#dirtyNetworks.add(networkId);
    }
  }

  #markTasksOf({ before, after }: { before?: Node; after?: Node }, view: StoreView): void {
    const id = (after ?? before)?.id;
    if (id === undefined) return;
    for (const task of view.tasksOfNode(id))
      if (hasEndpoints(task)) this.#dirtyServices.add(task.serviceId);
    for (const attachment of view.attachments())
      if (attachment.nodeId === id) this.#markAttachment(attachment, undefined);
  }

  #markAttachment(before: Attachment | undefined, after: Attachment | undefined): void {
    for (const { addresses = [] } of [before, after].filter((one) => one !== undefined))
      for (const { networkId } of addresses) this.#dirtyNetworks.add(networkId);
  }

  #settleService(id: ServiceId, view: StoreView): void {
    const before = this.#services.get(id) ?? NO_ENDPOINTS;
    const after = reuseUnchanged(before, endpointsOfService(view, id));
    if (after === before) return;
    for (const networkId of new Set([...before.networks.keys(), ...after.networks.keys()])) {
      if (before.networks.get(networkId) === after.networks.get(networkId)) continue;
      this.#dirtyNetworks.add(networkId);
      if (after.networks.has(networkId)) this.#servicesByNetwork.add(networkId, id);
      else this.#servicesByNetwork.delete(networkId, id);
    }
    if (after.ports !== before.ports) this.#arePortsDirty = true;
    if (after.ports.length > 0) this.#publishers.add(id);
    else this.#publishers.delete(id);
    if (after.networks.size === 0 && after.ports.length === 0) this.#services.delete(id);
    else this.#services.set(id, after);
  }

  #settleNetwork(id: NetworkId, view: StoreView): void {
    for (const nodeId of this.#nodesByNetwork.of(id)) this.#dirtyNodes.add(nodeId);
    const network = view.network(id);
    if (network === undefined) {
      this.#sharedParts.delete(id);
      return;
    }
    const shares = [...this.#servicesByNetwork.of(id)]
      .sort()
      .flatMap((serviceId) => this.#services.get(serviceId)?.networks.get(id) ?? []);
    const peers = [...this.#nodesByNetwork.of(id)]
      .sort()
      .flatMap((nodeId) => peerOn(network, view.node(nodeId)))
      .map((peer): Peer =>
        this.#hasRouter && isDown(view.node(peer.nodeId)) ? { ...peer, node: "down" } : peer,
      );
    const before = this.#sharedParts.get(id);
    this.#sharedParts.set(id, {
      peers: reuseList(before?.peers, peers),
      endpoints: reuseList(before?.endpoints, [
        ...shares.flatMap(({ endpoints }) => endpoints),
        ...attachedEndpoints(view, id),
      ]),
      services: reuseList(
        before?.services,
        shares.flatMap(({ services }) => services ?? []),
      ),
    });
  }

  #settlePorts(view: StoreView): void {
    const publishers = [...this.#publishers].sort();
    const ports = publishers.flatMap((id) => this.#services.get(id)?.ports ?? []);
    this.#ports = reuseList(this.#ports, ports);
    for (const ingress of view.networks().filter(isIngress))
      for (const nodeId of this.#nodesByNetwork.of(ingress.id)) this.#dirtyNodes.add(nodeId);
  }

  #settleNode(id: NodeId, view: StoreView): boolean {
    const before = this.#states.get(id);
    const after = this.#networksOf(view.node(id), view);
    if (after === undefined) return this.#states.delete(id);
    if (before !== undefined && isSame(before, after)) return false;
    this.#states.set(id, after);
    return true;
  }

  #networksOf(node: Node | undefined, view: StoreView): NodeNetworks | undefined {
    const address = node === undefined ? "" : underlayAddress(node);
    if (node === undefined || !hasOverlays(node) || address === "") return undefined;
    const networks = (node.gateways ?? []).flatMap(({ networkId, addresses }) => {
      const network = view.network(networkId);
      const shared = this.#sharedParts.get(networkId);
      if (network === undefined || shared === undefined) return [];
      return overlayFor(node, { network, shared, gateways: addresses });
    });
    const hasIngress = networks.some(({ kind }) => kind === "ingress");
    const isEncrypting = networks.some(({ encryption }) => encryption !== undefined);
    const cluster = view.cluster();
    return {
      underlay: { address, port: dataPathOf(cluster).port },
      networks,
      ports: hasIngress ? this.#ports : NO_PORTS,
      ...(isEncrypting && { keys: cluster?.networkKeys ?? NO_KEYS }),
    };
  }
}

function overlayFor(
  node: Node,
  on: {
    readonly network: Network;
    readonly shared: SharedPart;
    readonly gateways: readonly string[];
  },
): readonly OverlayNetwork[] {
  const { network, shared, gateways } = on;
  const subnets = network.subnets.flatMap(({ cidr }) => subnetFor(cidr, gateways));
  if (subnets.length === 0) return [];
  const { Labels: labels = {} } = network.spec;
  const labelCharacters = Object.entries(labels).join().length;
  const mtu = Number(network.spec.Options?.[MTU_OPTION]);
  return [
    {
      networkId: network.id,
      name: networkName(network.spec),
      vni: network.vni,
      kind: isIngress(network) ? "ingress" : "overlay",
      exit: network.spec.Internal === true ? "closed" : "open",
      ...(isEncrypted(network) && { encryption: "esp" }),
      ...(network.spec.Attachable === true && { access: "attachable" }),
      ...(labelCharacters > 0 && labelCharacters <= LABEL_CHARACTERS_MAX && { labels }),
      subnets,
      ...(mtu > 0 && { mtu }),
      gatewayMac: macOf(gateways),
      ...shared,
      peers: withoutSelf(shared.peers, node.id),
    },
  ];
}

/** Empty while the node has no address in the subnet. */
function subnetFor(cidr: string, gateways: readonly string[]): readonly Subnet[] {
  const range = rangeOf(cidr);
  const gateway = gateways.find((address) => offsetIn(range, address) !== undefined);
  return gateway === undefined ? [] : [{ cidr, gateway }];
}

function peerOn(network: Network, node: Node | undefined): readonly Peer[] {
  const gateways = node?.gateways?.find(({ networkId }) => networkId === network.id)?.addresses;
  const underlay = node === undefined ? "" : underlayAddress(node);
  if (node === undefined || gateways === undefined || underlay === "") return [];
  const peer = {
    nodeId: node.id,
    underlay,
    gatewayMac: macOf(gateways),
    gateways,
    ...(node.manager && { manager: node.manager.address }),
  };
  return [peer];
}

/** Returns the previous list if both are equal. */
function reuseList<T>(before: readonly T[] | undefined, after: readonly T[]): readonly T[] {
  const isUnchanged =
    before?.length === after.length &&
    before.every(
      (one, at) => one === after[at] || JSON.stringify(one) === JSON.stringify(after[at]),
    );
  return isUnchanged ? before : after;
}

/** Caches the peer list without the node itself, per shared list. */
const peersOfNodes = new WeakMap<readonly Peer[], Map<NodeId, readonly Peer[]>>();

function withoutSelf(peers: readonly Peer[], self: NodeId): readonly Peer[] {
  const known = peersOfNodes.get(peers) ?? new Map<NodeId, readonly Peer[]>();
  peersOfNodes.set(peers, known);
  const others = known.get(self) ?? peers.filter(({ nodeId }) => nodeId !== self);
  known.set(self, others);
  return others;
}

/** Compares shared parts by reference and per-node parts by value. */
function isSame(before: NodeNetworks, after: NodeNetworks): boolean {
  return (
    before.ports === after.ports &&
    JSON.stringify(before.keys) === JSON.stringify(after.keys) &&
    JSON.stringify(before.underlay) === JSON.stringify(after.underlay) &&
    before.networks.length === after.networks.length &&
    before.networks.every((one, at) => isSameNetwork(one, after.networks[at]))
  );
}

function isSameNetwork(before: OverlayNetwork, after: OverlayNetwork | undefined): boolean {
  if (after === undefined) return false;
  const { peers, endpoints, services, ...own } = before;
  const { peers: nowPeers, endpoints: nowEndpoints, services: nowServices, ...nowOwn } = after;
  return (
    peers === nowPeers &&
    endpoints === nowEndpoints &&
    services === nowServices &&
    JSON.stringify(own) === JSON.stringify(nowOwn)
  );
}

function hasSameDataPath(before: Cluster | undefined, after: Cluster | undefined): boolean {
  const hasSameKeys = before?.networkKeys === after?.networkKeys;
  return hasSameKeys && dataPathOf(before).port === dataPathOf(after).port;
}

function hasOverlays(node: Node | undefined): boolean {
  return node !== undefined && hasNetworkPlugin(node, "overlay");
}

class SetMultimap<Key, Member> {
  readonly #groups = new Map<Key, Set<Member>>();

  of(key: Key): ReadonlySet<Member> {
    return this.#groups.get(key) ?? new Set();
  }

  add(key: Key, member: Member): void {
    const group = this.#groups.get(key) ?? new Set();
    this.#groups.set(key, group.add(member));
  }

  delete(key: Key, member: Member): void {
    const group = this.#groups.get(key);
    group?.delete(member);
    if (group?.size === 0) this.#groups.delete(key);
  }
}
