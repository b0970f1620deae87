/** Whether the traffic of a host's address may be in clear text. */
import ipaddr from "ipaddr.js";

import { offsetIn, parseStoredRange } from "./ip-address.js";
import type { Labels } from "./settings/setting.js";
import { TRUST } from "./settings/table/trust.js";

/** The kinds of ranges that the internet does not route, as ipaddr.js names them. */
const PRIVATE_RANGES = [
  "carrierGradeNat",
  "linkLocal",
  "loopback",
  "private",
  "reserved",
  "uniqueLocal",
];

/** The mark of a network whose Compose file has chosen clear text. */
export const CLEAR_TEXT_LABEL = "skep.network.clear-text";

/**
 * The narrowest range of the settings decides, and an untrusted range wins a tie. Without one, only
 * private addresses are trusted. A host without an address has no traffic.
 * @param labels the cluster's labels
 */
export function isTrustedAddress(address: string, labels: Labels | undefined): boolean {
  if (!ipaddr.isValid(address)) return true;
  const { trusted, untrusted } = TRUST.read(labels);
  const trustedBits = longestPrefix(trusted, address);
  const untrustedBits = longestPrefix(untrusted, address);
  if (trustedBits >= 0 || untrustedBits >= 0) return trustedBits > untrustedBits;
  return PRIVATE_RANGES.includes(ipaddr.process(address).range());
}

/** @returns -1 if no range contains the address */
function longestPrefix(cidrs: readonly string[], address: string): number {
  const lengths = cidrs
    .map(parseStoredRange)
    .filter((range) => range !== undefined)
    .filter((range) => offsetIn(range, address) !== undefined)
    .map(({ bits }) => bits);
  return Math.max(-1, ...lengths);
}
