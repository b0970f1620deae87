/**
 * A network that was encrypted later keeps its MTU, which leaves no room for ESP. The kernel reports
 * that to senders by ICMP, which a client outside the cluster may never get. So TCP connections
 * agree on smaller segments from their start.
 */
import type { NodeNetworks } from "../../../../shared/model/node-networks.js";
import { bridgeName } from "../../kernel/core/link-names.js";
import type { NftChain } from "../../kernel/core/nft-table.js";
import { ESP_OVERHEAD_BYTES } from "../../overlay/core/overlay-state.js";

/** The headers of IPv4 and TCP. */
const HEADER_BYTES = 40;

/** @returns undefined for a network that is not configured */
export type MtuOf = (network: { readonly vni: number }) => number | undefined;

export function segmentSizeChains({ networks }: NodeNetworks, mtuOf: MtuOf): [string, NftChain][] {
  const incoming: string[] = [];
  const outgoing: string[] = [];
  for (const network of networks) {
    const mtu = mtuOf(network);
    if (!network.encryption || network.createdWith !== "off" || mtu === undefined) continue;
    // The kernel only lowers the size.
    const limit = `tcp flags syn tcp option maxseg size set ${mtu - ESP_OVERHEAD_BYTES - HEADER_BYTES}`;
    incoming.push(`iifname "${bridgeName(network)}" ${limit}`);
    outgoing.push(`oifname "${bridgeName(network)}" ${limit}`);
  }
  if (incoming.length === 0) return [];
  return [
    ["segments_in", { hook: hookAt("prerouting"), rules: incoming }],
    ["segments_out", { hook: hookAt("postrouting"), rules: outgoing }],
  ];
}

function hookAt(hook: string): string {
  return `type filter hook ${hook} priority -150; policy accept;`;
}
