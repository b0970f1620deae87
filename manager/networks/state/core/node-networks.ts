/**
 * Computes the network state of each node incrementally from the store's events. An event marks the
 * affected objects as dirty, and an update recomputes only these: a task affects its service, the
 * service's networks and their nodes. Unchanged parts keep their object identity, down to single
 * endpoint lists, so that comparing references is enough.
 */
import { mapInSteps, runAtOnce, type Steps } from "../../../../shared/core/steps.js";
import type { Attachment } from "../../../../shared/model/attachment.js";
import { type Cluster, dataPathOf } from "../../../../shared/model/cluster.js";
import type { NetworkId, NodeId, ServiceId } from "../../../../shared/model/ids.js";
import {
  isIngress,
  type Network,
  type NetworkAddresses,
} from "../../../../shared/model/network.js";
import type { NetworkKey } from "../../../../shared/model/network-key.js";
import {
  hasNetworkFault,
  hasNetworkPlugin,
  isDown,
  isShutDown,
  type Node,
  underlayAddress,
} from "../../../../shared/model/node.js";
import {
  type IngressPort,
  type NodeNetworks,
  type OverlayNetwork,
  type Peer,
  usesIpsec,
} from "../../../../shared/model/node-networks.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { attachedEndpoints } from "./attached-endpoints.js";
import { ownPart, peerOn, type SharedPart } from "./network-parts.js";
import {
  endpointsOfService,
  hasEndpoints,
  NO_ENDPOINTS,
  reuseUnchanged,
  type ServiceEndpoints,
  servicesWithEndpoints,
} from "./service-endpoints.js";
import { SetMultimap } from "./set-multimap.js";

interface KnownOverlay {
  readonly network: Network;
  readonly shared: SharedPart;
  readonly overlay: OverlayNetwork | undefined;
}

const NO_KEYS: readonly NetworkKey[] = [];
const NO_PORTS: readonly IngressPort[] = [];
/** An update of this many changed services and networks takes about a tenth of a second. */
const FAR_BEHIND = 200;

export class NodeNetworksIndex {
  readonly #services = new Map<ServiceId, ServiceEndpoints>();
  readonly #servicesByNetwork = new SetMultimap<NetworkId, ServiceId>();
  readonly #nodesByNetwork = new SetMultimap<NetworkId, NodeId>();
  readonly #publishers = new Set<ServiceId>();
  readonly #sharedParts = new Map<NetworkId, SharedPart>();
  /**
   * A cache by a node's addresses on a network. A change of one network leaves the node's other
   * networks as they are.
   */
  readonly #overlays = new WeakMap<NetworkAddresses, KnownOverlay>();
  #ports: readonly IngressPort[] = [];
  readonly #states = new Map<NodeId, NodeNetworks>();
  readonly #dirtyServices = new Set<ServiceId>();
  readonly #dirtyNetworks = new Set<NetworkId>();
  readonly #dirtyNodes = new Set<NodeId>();
  #arePortsDirty = false;
  /** The nodes whose state has changed since the last `update`. */
  readonly #changedNodes = new Set<NodeId>();
  /** Only routers need to know which peers are down, and each such change is sent to all nodes. */
  #hasRouter = false;

  /** The index has no states before the first update. */
  constructor(view: StoreView) {
    for (const id of servicesWithEndpoints(view)) this.#dirtyServices.add(id);
    for (const node of view.nodes()) this.#observeNode(undefined, node);
  }

  /** Whether an update would take long, as it does at first, and after many nodes were lost. */
  get isFarBehind(): boolean {
    return this.#dirtyServices.size + this.#dirtyNetworks.size > FAR_BEHIND;
  }

  get isDirty(): boolean {
    const sets = [this.#dirtyServices, this.#dirtyNetworks, this.#dirtyNodes, this.#changedNodes];
    return this.#arePortsDirty || sets.some(({ size }) => size > 0);
  }

  /**
   * The node's state as of the last update. Its peers include the node itself, so that all nodes
   * share one list.
   * @returns undefined for a node that cannot use cluster networks
   */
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
        if (changesReachability(event.before, event.after)) this.#markTasksOf(event, view);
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
    runAtOnce(this.catchUp(view));
    return new Set(takeAll(this.#changedNodes));
  }

  /**
   * Does the work of an update in steps. Events between the steps are left to the next update,
   * which must follow.
   */
  *catchUp(view: StoreView): Steps<void> {
    const hasRouter = view.serviceByName(ROUTER_SERVICE) !== undefined;
    if (hasRouter !== this.#hasRouter) for (const { id } of view.networks()) this.#markNetwork(id);
    this.#hasRouter = hasRouter;
    yield* mapInSteps(takeAll(this.#dirtyServices), (id) => this.#settleService(id, view));
    yield* mapInSteps(takeAll(this.#dirtyNetworks), (id) => this.#settleNetwork(id, view));
    if (this.#arePortsDirty) this.#settlePorts(view);
    this.#arePortsDirty = false;
    for (const id of takeAll(this.#dirtyNodes)) {
      if (this.#settleNode(id, view)) this.#changedNodes.add(id);
      yield;
    }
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
      !hasMoved &&
      before?.manager?.address === after?.manager?.address &&
      (!this.#hasRouter || isDown(before) === isDown(after));
    if (isSamePeer && before?.gateways === after?.gateways && !hasChangedSupport) return;
    this.#dirtyNodes.add(id);
    const former = new Set(before?.gateways);
    const current = new Set(after?.gateways);
    for (const gateways of former) {
      if (isSamePeer && current.has(gateways)) continue;
      this.#nodesByNetwork.delete(gateways.networkId, id);
      this.#dirtyNetworks.add(gateways.networkId);
    }
    for (const gateways of current) {
      if (isSamePeer && former.has(gateways)) continue;
      this.#nodesByNetwork.add(gateways.networkId, id);
      this.#dirtyNetworks.add(gateways.networkId);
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
    for (const attachment of [before, after])
      for (const { networkId } of attachment?.addresses ?? []) this.#dirtyNetworks.add(networkId);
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
      .map((serviceId) => this.#services.get(serviceId)?.networks.get(id))
      .filter((share) => share !== undefined);
    const peers = [...this.#nodesByNetwork.of(id)]
      .sort()
      .map((nodeId) => peerOn(id, view.node(nodeId)))
      .filter((peer) => peer !== undefined)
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
    const networks = (node.gateways ?? [])
      .map((gateways) => this.#overlayOf(gateways, view))
      .filter((overlay) => overlay !== undefined);
    const hasIngress = networks.some(({ kind }) => kind === "ingress");
    const isEncrypting = networks.some(usesIpsec);
    const cluster = view.cluster();
    return {
      underlay: { address, port: dataPathOf(cluster).port },
      networks,
      ports: hasIngress ? this.#ports : NO_PORTS,
      ...(isEncrypting && { keys: cluster?.networkKeys ?? NO_KEYS }),
    };
  }

  #overlayOf(gateways: NetworkAddresses, view: StoreView): OverlayNetwork | undefined {
    const network = view.network(gateways.networkId);
    const shared = this.#sharedParts.get(gateways.networkId);
    if (network === undefined || shared === undefined) return undefined;
    const known = this.#overlays.get(gateways);
    if (known?.network === network && known.shared === shared) return known.overlay;
    const own = known?.network === network ? known.overlay : ownPart(network, gateways.addresses);
    const overlay = own && { ...own, ...shared };
    this.#overlays.set(gateways, { network, shared, overlay });
    return overlay;
  }
}

function takeAll<T>(set: Set<T>): readonly T[] {
  const all = [...set];
  set.clear();
  return all;
}

/** Returns the previous list if both are equal. */
function reuseList<T>(before: readonly T[] | undefined, after: readonly T[]): readonly T[] {
  const isUnchanged =
    before?.length === after.length &&
    before.every(
      (item, at) => item === after[at] || JSON.stringify(item) === JSON.stringify(after[at]),
    );
  return isUnchanged ? before : after;
}

/** Compares shared parts by reference and per-node parts by value. */
function isSame(before: NodeNetworks, after: NodeNetworks): boolean {
  return (
    before.ports === after.ports &&
    JSON.stringify(before.keys) === JSON.stringify(after.keys) &&
    JSON.stringify(before.underlay) === JSON.stringify(after.underlay) &&
    before.networks.length === after.networks.length &&
    before.networks.every((network, at) => isSameNetwork(network, after.networks[at]))
  );
}

function isSameNetwork(before: OverlayNetwork, after: OverlayNetwork | undefined): boolean {
  if (after === undefined || after === before) return after === before;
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

function changesReachability(before: Node | undefined, after: Node | undefined): boolean {
  return [isDown, isShutDown, hasNetworkFault].some((holds) => holds(before) !== holds(after));
}

function hasOverlays(node: Node | undefined): boolean {
  return node !== undefined && hasNetworkPlugin(node, "overlay");
}
