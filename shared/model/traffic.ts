/** What routers count: the requests of each route, and of each revision while an update holds at canaries. */
import { NS_PER_MS } from "../core/time.js";
import type { ServiceId } from "./ids.js";

/** The upper bounds of the buckets of latency. One more bucket has the slower requests. */
export const LATENCY_BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000];

/**
 * A hash of its address puts each client into one of these groups, which is the same at every router.
 * That tells the errors of one client from those of many, and identifies none of them.
 */
export const CLIENT_GROUPS = 64;

export interface Counts {
  readonly requests: number;
  /** The requests with a status of 500 or above. */
  readonly errors: number;
  /** The errors of each group of clients. Routers up to release 0.4.0 do not count them. */
  readonly errorsByClient?: readonly number[];
}

export interface Traffic extends Counts {
  /** The number of requests in each bucket. WebSockets are in none. */
  readonly latencies: readonly number[];
}

/** The requests that the tasks of one revision have got since the canaries were started. */
export interface RevisionTraffic extends Traffic {
  readonly serviceId: ServiceId;
  readonly revision: number;
}

export interface RouteTraffic extends Traffic {
  /** The result of `routeAddress`. */
  readonly address: string;
}

export const NO_TRAFFIC: Traffic = {
  requests: 0,
  errors: 0,
  latencies: [...LATENCY_BOUNDS_MS.map(() => 0), 0],
};

export const NO_COUNTS: Counts = { requests: 0, errors: 0 };

export function sumOf(counts: readonly Counts[]): Counts {
  return counts.reduce(addCounts, NO_COUNTS);
}

export function addCounts(sum: Counts, more: Counts): Counts {
  const requests = sum.requests + more.requests;
  const errors = sum.errors + more.errors;
  if (errors === 0) return { requests, errors };
  const errorsByClient = Array.from(
    { length: CLIENT_GROUPS },
    (_, group) => errorsOfGroup(sum, group) + errorsOfGroup(more, group),
  );
  return { requests, errors, errorsByClient };
}

export function errorsOfGroup({ errorsByClient }: Counts, group: number): number {
  return errorsByClient?.[group] ?? 0;
}

export function addTraffic(sum: Traffic, more: Traffic): Traffic {
  return {
    ...addCounts(sum, more),
    latencies: sum.latencies.map((count, bucket) => count + (more.latencies[bucket] ?? 0)),
  };
}

/** Returns the percentiles in nanoseconds. They are absent if no request had a latency. */
export function percentiles(latencies: readonly number[]): { P50?: number; P95?: number } {
  if (latencies.every((count) => count === 0)) return {};
  return { P50: quantile(latencies, 0.5), P95: quantile(latencies, 0.95) };
}

/**
 * Interpolates the quantile within its bucket, as Prometheus does. It never exceeds the last bound.
 */
function quantile(buckets: readonly number[], share: number): number {
  let rank = share * buckets.reduce((sum, count) => sum + count, 0);
  let lowerMs = 0;
  for (const [bucket, upperMs] of LATENCY_BOUNDS_MS.entries()) {
    const count = buckets[bucket] ?? 0;
    if (count > 0 && rank <= count)
      return Math.round((lowerMs + ((upperMs - lowerMs) * rank) / count) * NS_PER_MS);
    rank -= count;
    lowerMs = upperMs;
  }
  return lowerMs * NS_PER_MS;
}
