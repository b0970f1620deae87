/** Which hosts can have a floating address and which do, from the addresses that nodes report. */
import { matchesNode, parseConstraints } from "../../../../../shared/model/constraint.js";
import {
  FLOATING_SERVICE,
  type FloatingGroup,
  type FloatingMember,
  isKeepalived,
} from "../../../../../shared/model/floating-address.js";
import {
  addressAt,
  canonicalAddress,
  type IpRange,
  offsetIn,
  parseRange,
  rangeOf,
  rangeOfAddress,
} from "../../../../../shared/model/ip-address.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { RouterSettings } from "../../../../../shared/model/settings/table/router.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";

/** VRRP has the ids from 1 to this one. */
const ID_MAX = 255;
export const FLOATING_ADDRESSES_MAX = 32;

interface NodeAddress extends Omit<FloatingMember, "nodeId"> {
  readonly subnet: IpRange;
}

export function floatingService(view: StoreView): Service | undefined {
  const service = view.serviceByName(FLOATING_SERVICE);
  return isKeepalived(service?.frame) ? service : undefined;
}

export function floatingConstraints({ constraints }: RouterSettings): string[] {
  return ["node.floating-address==supported", ...constraints];
}

/**
 * Nodes that are down or drained count, so that they get the holder's advertisements as soon as
 * they return.
 */
export function floatingNodes(view: StoreView, settings: RouterSettings): Node[] {
  const constraints = parseConstraints(floatingConstraints(settings));
  const nodes = view.nodes().filter((node) => matchesNode(constraints, node));
  return nodes.sort((a, b) => (a.id < b.id ? -1 : 1));
}

/**
 * The VRRP group of each floating address. A group's id is the last byte of its address if that id
 * is free, so that it stays the same when other addresses come and go.
 */
export function floatingGroups(view: StoreView, settings: RouterSettings): FloatingGroup[] {
  const ids = new Set<number>();
  const addresses = settings.floatingAddresses.slice(0, FLOATING_ADDRESSES_MAX);
  const groups: FloatingGroup[] = [];
  for (const address of addresses.map(canonicalAddress)) {
    // An earlier release may have stored the label unchecked.
    const range = rangeOfAddress(address);
    if (range === undefined) continue;
    let id = Number(rangeOf(range).first % 256n) || ID_MAX;
    while (ids.has(id)) id = (id % ID_MAX) + 1;
    ids.add(id);
    const members = floatingNodes(view, settings)
      .map((node) => memberOf(node, address))
      .filter((member) => member !== undefined);
    groups.push({ address, id, members });
  }
  return groups;
}

function memberOf(node: Node, floating: string): FloatingMember | undefined {
  const own = nodeAddresses(node).find(
    ({ address, subnet }) => address !== floating && offsetIn(subnet, floating) !== undefined,
  );
  return own && { nodeId: node.id, interfaceName: own.interfaceName, address: own.address };
}

/** The ready nodes that have the address. What another node has reported may be outdated. */
export function holdersOf(view: StoreView, address: string): Node[] {
  const has = (node: Node): boolean => nodeAddresses(node).some((own) => own.address === address);
  return view.nodes().filter((node) => node.status.state === "ready" && has(node));
}

/** Each address is formatted again, because it becomes part of the configuration of other hosts. */
export function nodeAddresses({ description }: Node): NodeAddress[] {
  const addresses: NodeAddress[] = [];
  for (const { Addr = "", Interface = "" } of description?.Network?.Addresses ?? []) {
    const subnet = parseRange(Addr);
    const offset = subnet && offsetIn(subnet, Addr.replace(/\/.*/, ""));
    if (subnet === undefined || offset === undefined) continue;
    addresses.push({ interfaceName: Interface, address: addressAt(subnet, offset), subnet });
  }
  return addresses;
}

export function changesMembers(view: StoreView, event: StoreEvent): boolean {
  if (event.type !== "node" || floatingService(view) === undefined) return false;
  const { after, before } = event;
  return (
    after?.spec !== before?.spec ||
    after?.description !== before?.description ||
    after?.status.address !== before?.status.address
  );
}
