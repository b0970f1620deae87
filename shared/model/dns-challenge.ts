/** DNS challenges of ACME, for which the leader runs lego as a short-lived service. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import { canonicalHost } from "./host-name.js";

/** The default stays with lego 4, because release 5 has another command line and other files. */
export const DEFAULT_LEGO_IMAGE = "goacme/lego:v4.35.2";

/** Marks a service with lego. Its value is the host name. */
export const DNS_CHALLENGE_LABEL = "skep.dns-challenge";

export function isDnsChallenge(frame: Pick<ServiceFrame, "Labels">): boolean {
  return frame.Labels?.[DNS_CHALLENGE_LABEL] !== undefined;
}

/** Only DNS can prove a wildcard. Other names use it if they are in one of the domains. */
export function usesDnsChallenge(host: string, domains: readonly string[]): boolean {
  const isIn = (domain: string): boolean => `.${host}`.endsWith(`.${canonicalHost(domain)}`);
  return host.startsWith("*") || domains.some(isIn);
}
