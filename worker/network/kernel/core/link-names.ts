/**
 * Names of an overlay's devices, the same on every host: derived from the VNI to fit the kernel's
 * 15 characters. An alias on each device marks it as ours, so that devices of others are never
 * changed.
 */
import { isIpv6, type OverlayNetwork } from "../../../../shared/model/node-networks.js";

/** Followed by the network's id. */
export const ALIAS_PREFIX = "skep network ";

export function bridgeName({ vni }: Pick<OverlayNetwork, "vni">): string {
  return `skep${vni}`;
}

/**
 * Alternative names (altnames) of the bridge for the network's further subnets: Docker takes one
 * subnet and one bridge for each of its networks.
 */
export function bridgeAltNames({
  vni,
  subnets,
}: Pick<OverlayNetwork, "vni" | "subnets">): readonly string[] {
  const count = subnets.filter(({ cidr }) => !isIpv6(cidr)).length;
  return Array.from({ length: Math.max(0, count - 1) }, (_, at) => `skep${vni}x${at + 1}`);
}

export function vxlanName({ vni }: Pick<OverlayNetwork, "vni">): string {
  return `skvx${vni}`;
}

/** Pattern of a bridge's altnames. */
export const BRIDGE_ALT_NAME = /^skep\d+x\d+$/;
