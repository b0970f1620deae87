/**
 * Subnets that the host reaches through its own routes, from the output of `ip -json route`. An
 * overlay network on one of them would make it unreachable.
 */
import { LINK_NAME } from "../../../../shared/model/interface-names.js";
import type { IpRoute } from "./parse-overlay.js";

/**
 * Bounds the node description, because a router may hold the full Internet table. The widest
 * subnets are kept.
 */
const ROUTES_MAX = 200;

/** Leaves out the default route. The same set of routes always gives the same result. */
export function hostRoutes(routes: readonly IpRoute[]): readonly string[] {
  const subnets = routes
    .filter(({ dst, dev = "", type = "unicast" }) => {
      return dst !== "default" && type === "unicast" && !LINK_NAME.test(dev) && dev !== "lo";
    })
    .map(({ dst }) => (dst.includes("/") ? dst : `${dst}/32`));
  return [...new Set(subnets)].toSorted(byWidth).slice(0, ROUTES_MAX);
}

function byWidth(a: string, b: string): number {
  const bits = (subnet: string): number => Number(subnet.split("/")[1]);
  return bits(a) - bits(b) || (a < b ? -1 : 1);
}
