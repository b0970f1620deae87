/** The setting for Compose's `ipv4_address`. */
import ipaddr from "ipaddr.js";

import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

/** The keys are the names of the networks. */
const ADDRESSES: Syntax<ReadonlyMap<string, string>> = {
  expected: "a list of networks with IPv4 addresses, such as front=172.20.0.5,back=172.21.0.5",
  parse(text) {
    const addresses = new Map<string, string>();
    for (const word of text.split(",")) {
      const [, network, address = ""] = /^([^=]+)=(.*)$/.exec(word.trim()) ?? [];
      if (network === undefined || !ipaddr.IPv4.isValidFourPartDecimal(address)) return undefined;
      addresses.set(network, address);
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
    ipv4: {
      summary: "Give the service these virtual IPs",
      syntax: ADDRESSES,
      role: "operator",
    },
  },
);
