/**
 * Replaces an address of the node that its host has lost with the one that took its place. An address
 * that the host never had, such as a public one behind NAT, is never replaced.
 */
import { isIPv6 } from "node:net";

import { isEngineInterface } from "../../shared/model/interface-names.js";
import { offsetIn, parseRange, rangeOfAddress } from "../../shared/model/ip-address.js";
import type { AddressOrigin, NodeAddresses } from "../data-folder/node-settings.js";
import type { InterfaceAddress } from "./addresses.js";

/** A host gives itself such an address while DHCP does not answer. */
const LINK_LOCAL = /^(?:169\.254\.|fe80:)/;

/** Adapts the stored addresses to the host's current interfaces, and records the origin of each. */
export function followAddresses(
  stored: NodeAddresses,
  interfaces: readonly InterfaceAddress[],
): NodeAddresses {
  const moves = movedAddresses(stored, interfaces);
  const follow = (host: string): string => moves.get(host) ?? host;
  const { advertise, dataPath, found, listen } = stored;
  const followed = {
    ...stored,
    listen: { ...listen, host: follow(listen.host) },
    ...(advertise && { advertise: { ...advertise, host: follow(advertise.host) } }),
    ...(found !== undefined && { found: follow(found) }),
    ...(dataPath !== undefined && { dataPath: follow(dataPath) }),
  };
  return withOrigins(followed, interfaces);
}

/** The new address for each former one. */
export function movedAddresses(
  { origins = [] }: NodeAddresses,
  interfaces: readonly InterfaceAddress[],
): ReadonlyMap<string, string> {
  const moves = new Map<string, string>();
  for (const origin of origins) {
    if (interfaces.some(({ address }) => address === origin.address)) continue;
    const successor = successorOf(origin, interfaces.filter(isExternal));
    if (successor !== undefined) moves.set(origin.address, successor);
  }
  return moves;
}

/** A known origin is kept, because a new address may be added long before the former one goes. */
export function withOrigins(
  { origins: known = [], ...addresses }: NodeAddresses,
  interfaces: readonly InterfaceAddress[],
): NodeAddresses {
  const { advertise, dataPath, found, listen } = addresses;
  const external = interfaces.filter(isExternal);
  const origins = [...new Set([listen.host, advertise?.host, found, dataPath])]
    .filter((host) => host !== undefined)
    .map((host) => known.find(({ address }) => address === host) ?? originOf(host, external))
    .filter((origin) => origin !== undefined);
  return origins.length === 0 ? addresses : { ...addresses, origins };
}

function originOf(
  address: string,
  external: readonly InterfaceAddress[],
): AddressOrigin | undefined {
  const own = external.find((entry) => entry.address === address);
  if (own?.cidr === undefined) return undefined;
  const others = external.filter((entry) => entry !== own).map((entry) => entry.address);
  return { address, cidr: own.cidr, interfaceName: own.interfaceName, others };
}

/** The subnet comes first, because the interfaces of a restored machine may have other names. */
function successorOf(
  origin: AddressOrigin,
  external: readonly InterfaceAddress[],
): string | undefined {
  const added = external
    .filter(({ address }) => isIPv6(address) === isIPv6(origin.address))
    .filter(({ address }) => !origin.others.includes(address))
    .filter((entry) => hasSubnet(entry) || !hasSubnet(origin));
  const subnet = parseRange(origin.cidr);
  const inSubnet = added.filter(({ address }) => subnet && offsetIn(subnet, address) !== undefined);
  const onInterface = added.filter(({ interfaceName }) => interfaceName === origin.interfaceName);
  const candidates = inSubnet.length > 0 ? inSubnet : onInterface;
  return candidates.length === 1 ? candidates[0]?.address : undefined;
}

/**
 * Whether the address belongs to a subnet. A floating address does not: its range holds only
 * itself.
 */
export function hasSubnet({ address, cidr }: Pick<InterfaceAddress, "address" | "cidr">): boolean {
  return cidr !== rangeOfAddress(address);
}

function isExternal({ address, interfaceName, internal }: InterfaceAddress): boolean {
  return !internal && !isEngineInterface(interfaceName) && !LINK_LOCAL.test(address);
}
