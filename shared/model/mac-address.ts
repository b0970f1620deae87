/**
 * MAC addresses of endpoints on overlay networks. They are derived from IP addresses, so that every
 * host can compute them.
 */
import { addressBytes } from "./ip-address.js";

/** The locally administered prefix that Docker engines use. */
const PREFIX = ["02", "42"];
const DERIVED_BYTES = 4;

/**
 * Derived from the IPv4 address if there is one, because older engines use the same derivation and
 * accept no other MAC address; otherwise from the end of the first IPv6 address.
 * @param addresses at least one
 */
export function macOf(addresses: readonly string[]): string {
  const chosen = addresses.find((address) => !address.includes(":")) ?? addresses[0];
  const bytes = chosen === undefined ? [] : [...addressBytes(chosen).slice(-DERIVED_BYTES)];
  return [...PREFIX, ...bytes.map((byte) => byte.toString(16).padStart(2, "0"))].join(":");
}
