/** The setting of the addresses at which visitors reach a node. */
import ipaddr from "ipaddr.js";

import { canonicalAddress } from "../../ip-address.js";
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

/** Each run of an address job stores the addresses of all routers. */
const ADDRESSES_MAX = 8;

const UNREACHABLE: ReadonlySet<string> = new Set([
  "broadcast",
  "ipv4Mapped",
  "linkLocal",
  "loopback",
  "multicast",
  "unspecified",
]);

const ADDRESSES: Syntax<readonly string[]> = {
  expected: `up to ${ADDRESSES_MAX} IP addresses that other hosts can reach, separated by commas, or none`,
  parse(text) {
    if (text === "none") return [];
    const all = text.split(",").map((one) => one.trim());
    return all.length <= ADDRESSES_MAX && all.every(isReachable)
      ? all.map(canonicalAddress)
      : undefined;
  },
};

export const PUBLIC_ADDRESS = group(
  {
    title: "Public addresses",
    page: "address-job.md",
    place: "node",
    labelPrefix: "skep.public-address",
    main: "addresses",
    unknown: "ignored",
  },
  {
    addresses: {
      summary:
        "Where visitors reach the node (default its address in the cluster, if that is public)",
      syntax: ADDRESSES,
      role: "admin",
    },
  },
);

function isReachable(text: string): boolean {
  const isAddress =
    ipaddr.IPv4.isValidFourPartDecimal(text) || (ipaddr.IPv6.isValid(text) && !text.includes("%"));
  return isAddress && !UNREACHABLE.has(ipaddr.parse(text).range());
}
