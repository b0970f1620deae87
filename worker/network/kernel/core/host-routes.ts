/**
 * Subnets that the host reaches through its own routes, in any routing table. An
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

/** An entry of `ip -json rule`. */
export interface IpRule {
  readonly dst?: string;
  /** Absent for a single address. */
  readonly dstlen?: number;
  readonly table?: string;
  /** Present if the rule is for all other destinations. */
  readonly not?: null;
}

export interface Routing {
  readonly routes: readonly IpRoute[];
  readonly rules: readonly IpRule[];
}

/**
 * Leaves out the default routes, and the two halves of the internet with which VPNs replace them.
 * The same set of routes always gives the same result.
 */
export function hostRoutes({ routes, rules }: Routing): readonly string[] {
  const routed = routes
    .filter(({ dst, dev = "", type = "unicast" }) => {
      return dst !== "default" && type === "unicast" && !LINK_NAME.test(dev) && dev !== "lo";
    })
    .map(({ dst }) => (dst.includes("/") ? dst : `${dst}/32`));
  // The table of such a rule often has only a default route.
  const diverted = rules
    .filter(
      ({ dst, not, table = "main" }) => dst !== undefined && not === undefined && table !== "main",
    )
    .map(({ dst = "", dstlen = 32 }) => `${dst}/${dstlen}`);
  const subnets = [...routed, ...diverted].filter((subnet) => prefixLength(subnet) > 1);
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
  return prefixLength(a) - prefixLength(b) || (a < b ? -1 : 1);
}

function prefixLength(subnet: string): number {
  return Number(subnet.split("/")[1]);
}
