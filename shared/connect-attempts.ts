/**
 * Node.js tries the addresses of a host name one after the other, and abandons each but the last
 * after 250 ms. A distant host with IPv4 and IPv6 is then unreachable from a network with only one of them.
 */
import {
  getDefaultAutoSelectFamilyAttemptTimeout,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from "node:net";

/**
 * This covers a round trip of 500 ms after a lost SYN, which TCP repeats after a second (RFC 6298).
 * An address that never answers delays each connection by this time.
 */
const ATTEMPT_TIMEOUT_MS = 1_500;

/**
 * Applies to all connections of this process, including those of `fetch` and of libraries.
 * A longer time from `NODE_OPTIONS` stays.
 */
export function allowDistantHosts(): void {
  const presentMs = getDefaultAutoSelectFamilyAttemptTimeout();
  setDefaultAutoSelectFamilyAttemptTimeout(Math.max(presentMs, ATTEMPT_TIMEOUT_MS));
}
