/** What a router reports of one revision. */
import type { ServiceId } from "../../shared/model/ids.js";
import { LATENCY_BOUNDS_MS, type RevisionTraffic } from "../../shared/model/traffic.js";

/** Every request has taken between 10 and 20 ms, and four clients have got the errors. */
export function sampleTraffic(
  serviceId: ServiceId,
  revision: number,
  { errors, requests }: Pick<RevisionTraffic, "errors" | "requests">,
): RevisionTraffic {
  const latencies = [...LATENCY_BOUNDS_MS, Infinity].map((ms) => (ms === 20 ? requests : 0));
  return {
    serviceId,
    revision,
    errors,
    requests,
    latencies,
    errorsByClient: spreadErrors(errors, 4),
  };
}

/** Divides the errors evenly among some clients. */
export function spreadErrors(errors: number, clients: number): number[] {
  return Array.from({ length: clients }, (_, client) => Math.floor((errors + client) / clients));
}
