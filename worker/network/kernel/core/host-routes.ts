/**
 * Subnets that the host reaches through its own routes, from the output of `ip -json route`. An
 * overlay network on one of them would make it unreachable. The host's addresses decide which floating
 * addresses it can have, and show those that it has.
 */
import { isEngineInterface, LINK_NAME } from "../../../../shared/model/interface-names.js";
import type { IpLink, IpRoute } from "./parse-overlay.js";

/**
 * Bounds the node description, because a router may hold the full Internet table. The widest
 * subnets are kept.
 */
const ROUTES_MAX = 200;
const ADDRESSES_MAX = 200;

/** Leaves out the default route. The same set of routes always gives the same result. */
export function hostRoutes(routes: readonly IpRoute[]): readonly string[] {
  const subnets = routes
    .filter(({ dst, dev = "", type = "unicast" }) => {
      return dst !== "default" && type === "unicast" && !LINK_NAME.test(dev) && dev !== "lo";
    })
    .map(({ dst }) => (dst.includes("/") ? dst : `${dst}/32`));
  return [...new Set(subnets)].toSorted(byWidth).slice(0, ROUTES_MAX);
}

/** Leaves out the temporary addresses of IPv6, which change every day. */
export function hostAddresses(links: readonly IpLink[]): { Interface: string; Addr: string }[] {
  return links
    .filter(({ ifname }) => ifname !== "lo" && !isEngineInterface(ifname))
    .flatMap(({ addr_info = [], ifname }) =>
      addr_info
        .filter(({ scope, temporary }) => scope === "global" && temporary !== true)
        .map(({ local, prefixlen }) => ({ Interface: ifname, Addr: `${local}/${prefixlen}` })),
    )
    .slice(0, ADDRESSES_MAX);
}

function byWidth(a: string, b: string): number {
  const bits = (subnet: string): number => Number(subnet.split("/")[1]);
  return bits(a) - bits(b) || (a < b ? -1 : 1);
}
