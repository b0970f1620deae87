/** The addresses at which visitors reach a node. */
import ipaddr from "ipaddr.js";

import type { Labels } from "./settings/setting.js";
import { PUBLIC_ADDRESS } from "./settings/table/public-address.js";

export const PUBLIC_ADDRESS_LABEL = PUBLIC_ADDRESS.labels.addresses;

/**
 * A private address counts only if the label names it, because behind NAT it is useless to visitors.
 * @param clusterAddress where the managers see the node
 * @returns undefined if they are not known; empty if the label says `none`
 */
export function publicAddresses(
  labels: Labels | undefined,
  clusterAddress: string,
): readonly string[] | undefined {
  if (labels?.[PUBLIC_ADDRESS_LABEL] !== undefined) return PUBLIC_ADDRESS.read(labels).addresses;
  const address = ipaddr.isValid(clusterAddress) ? ipaddr.process(clusterAddress) : undefined;
  return address?.range() === "unicast" ? [address.toString()] : undefined;
}
