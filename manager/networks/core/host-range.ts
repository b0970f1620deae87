/**
 * Addresses and routes of the hosts. A network's subnet must not overlap them: it is in the hosts'
 * routing tables, so hosts with addresses in its range could no longer reach each other.
 */
import {
  type IpRange,
  overlaps,
  parseStoredRange,
  rangeOf,
} from "../../../shared/model/ip-address.js";
import { isIpv6 } from "../../../shared/model/node-networks.js";

export interface HostAddress {
  readonly hostname: string;
  readonly address: string;
}

export interface HostRoute {
  readonly hostname: string;
  /** CIDR. */
  readonly route: string;
}

export type HostRange = HostAddress | HostRoute;

/** The first host address or route that `range` contains or overlaps. */
export function findHostConflict(
  range: IpRange,
  hostRanges: readonly HostRange[],
): HostRange | undefined {
  return hostRanges.find((host) => {
    const cidr = cidrOfHost(host);
    return cidr !== undefined && overlaps(range, rangeOf(cidr));
  });
}

/** Returns undefined if the host has reported something other than an address or a route. */
export function cidrOfHost(host: HostRange): string | undefined {
  const cidr = "route" in host ? host.route : `${host.address}/${isIpv6(host.address) ? 128 : 32}`;
  return parseStoredRange(cidr) && cidr;
}
