/** The setting for Compose's `ipv4_address` and `ipv6_address`. */
import { canonicalAddress, isHostAddress } from "../../ip-address.js";
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

export interface FixedAddress {
  /** The name of the network. */
  readonly network: string;
  readonly address: string;
}

const ADDRESSES: Syntax<readonly FixedAddress[]> = {
  expected: "a list of networks with addresses, such as front=172.20.0.5,front=fd00::5",
  parse(text) {
    const addresses: FixedAddress[] = [];
    for (const word of text.split(",")) {
      const [, network, address = ""] = /^([^=]+)=(.*)$/.exec(word.trim()) ?? [];
      if (network === undefined || !isHostAddress(address)) return undefined;
      addresses.push({ network, address: canonicalAddress(address) });
    }
    return addresses;
  },
};

export const FIXED_ADDRESS = group(
  {
    title: "Fixed addresses",
    page: "reference/network-details.md",
    place: "service",
    labelPrefix: "skep.vip",
    unknown: "ignored",
  },
  {
    fixed: { summary: "Give the service these virtual IPs", syntax: ADDRESSES, role: "operator" },
  },
);
