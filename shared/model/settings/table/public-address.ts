/** The setting of the addresses at which visitors reach a node. */
import { canonicalAddress, isHostAddress } from "../../ip-address.js";
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

/** Each run of an address job stores the addresses of all routers. */
const ADDRESSES_MAX = 8;

const ADDRESSES: Syntax<readonly string[]> = {
  expected: `up to ${ADDRESSES_MAX} IP addresses that other hosts can reach, separated by commas, or none`,
  parse(text) {
    if (text === "none") return [];
    const all = text.split(",").map((address) => address.trim());
    return all.length <= ADDRESSES_MAX && all.every(isHostAddress)
      ? all.map(canonicalAddress)
      : undefined;
  },
};

export const PUBLIC_ADDRESS = group(
  {
    title: "Public addresses",
    page: "reference/address-details.md#address-jobs",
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
