/** The parts of a network's state that follow from a node's own addresses on it. */
import {
  createdWith,
  stageOf,
  stepOf,
  switchOf,
} from "../../../../shared/model/encryption-switch.js";
import type { NetworkId } from "../../../../shared/model/ids.js";
import { offsetIn, rangeOf } from "../../../../shared/model/ip-address.js";
import { macOf } from "../../../../shared/model/mac-address.js";
import {
  isIngress,
  MTU_OPTION,
  type Network,
  type NetworkAddresses,
  networkName,
} from "../../../../shared/model/network.js";
import { type Node, underlayAddress } from "../../../../shared/model/node.js";
import type { OverlayNetwork, Peer, Subnet } from "../../../../shared/model/node-networks.js";

/** The part of a network's state that is equal for all its nodes. */
export type SharedPart = Pick<OverlayNetwork, "peers" | "endpoints" | "services">;

/** Labels travel to every node of a network. Workers show longer ones as absent. */
const LABEL_CHARACTERS_MAX = 2_048;

/** @returns undefined while the node has an address in none of the subnets */
export function ownPart(
  network: Network,
  gateways: readonly string[],
): Omit<OverlayNetwork, keyof SharedPart> | undefined {
  const subnets = network.subnets
    .map(({ cidr }) => subnetFor(cidr, gateways))
    .filter((subnet) => subnet !== undefined);
  if (subnets.length === 0) return undefined;
  const { Labels: labels = {} } = network.spec;
  const labelCharacters = Object.entries(labels).join().length;
  const mtu = Number(network.spec.Options?.[MTU_OPTION]);
  return {
    networkId: network.id,
    name: networkName(network.spec),
    vni: network.vni,
    kind: isIngress(network) ? "ingress" : "overlay",
    exit: network.spec.Internal === true ? "closed" : "open",
    ...encryptionPart(network),
    ...(network.spec.Attachable === true && { access: "attachable" }),
    ...(labelCharacters > 0 && labelCharacters <= LABEL_CHARACTERS_MAX && { labels }),
    subnets,
    ...(mtu > 0 && { mtu }),
    gatewayMac: macOf(gateways),
  };
}

function encryptionPart(network: Network): Partial<OverlayNetwork> {
  const stage = stageOf(network);
  const running = switchOf(network);
  const created = createdWith(network);
  return {
    ...((stage === "sent" || stage === "required") && { encryption: "esp" }),
    ...((stage === "accepted" || stage === "sent") && { accepts: "both" }),
    ...(running !== undefined && { switchStep: stepOf(running) }),
    ...(created !== undefined && { createdWith: created }),
  };
}

/** Returns undefined while the node has no address in the subnet. */
function subnetFor(cidr: string, gateways: readonly string[]): Subnet | undefined {
  const range = rangeOf(cidr);
  const gateway = gateways.find((address) => offsetIn(range, address) !== undefined);
  return gateway === undefined ? undefined : { cidr, gateway };
}

/**
 * Peers are cached, because every change of a network lists all of its peers again, and the ingress
 * network has every node.
 */
const peers = new WeakMap<NetworkAddresses, Peer>();

/** The node as the others on the network see it. */
export function peerOn(id: NetworkId, node: Node | undefined): Peer | undefined {
  const own = node?.gateways?.find(({ networkId }) => networkId === id);
  const underlay = node === undefined ? "" : underlayAddress(node);
  if (node === undefined || own === undefined || underlay === "") return undefined;
  const known = peers.get(own);
  const manager = node.manager?.address;
  if (known?.nodeId === node.id && known.underlay === underlay && known.manager === manager)
    return known;
  const { addresses: gateways } = own;
  const peer = {
    nodeId: node.id,
    underlay,
    gatewayMac: macOf(gateways),
    gateways,
    ...(manager !== undefined && { manager }),
  };
  peers.set(own, peer);
  return peer;
}
