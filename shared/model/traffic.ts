/** What routers count of the requests to a service while its update holds at canaries. */
import type { ServiceId } from "./ids.js";

/** The upper bounds of the buckets of latency. One more bucket has the slower requests. */
export const LATENCY_BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000];

/** The requests that the tasks of one revision have got since the canaries were started. */
export interface RevisionTraffic {
  readonly serviceId: ServiceId;
  readonly revision: number;
  readonly requests: number;
  /** Those with a status of 500 or above. */
  readonly errors: number;
  /** The number of requests in each bucket. */
  readonly latencies: readonly number[];
}
