/** The settings that say between which addresses hosts may exchange clear text. */
import { group } from "../setting.js";
import { lines } from "../syntax.js";
import { ADDRESS_RANGE } from "./router.js";

export const TRUST = group(
  {
    title: "Trusted addresses",
    page: "reference/network-details.md#encryption",
    place: "cluster",
    labelPrefix: "skep.ranges",
    flagPrefix: "",
    unknown: "refused",
    emptyIsAbsent: true,
  },
  {
    trusted: {
      summary: "Traffic between hosts in this range needs no encryption, as in a VPN",
      syntax: lines(ADDRESS_RANGE),
      default: "",
      role: "admin",
      flag: "trusted-range",
    },
    untrusted: {
      summary: "Traffic of hosts in this range needs encryption, even if the range is private",
      syntax: lines(ADDRESS_RANGE),
      default: "",
      role: "admin",
      flag: "untrusted-range",
    },
  },
);
