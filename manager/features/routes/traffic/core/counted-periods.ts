/** The requests of the last minutes, in the periods between two checks of the routes. */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import type { Counts } from "../../../../../shared/model/traffic.js";

/** In this time, even a quiet site has enough requests for a verdict on its release. */
export const COUNTS_KEPT_MS = 5 * MINUTE_MS;

export interface CountedPeriod {
  /** Both times are on the monotonic clock. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The counts by the address of the route. */
  readonly routes: ReadonlyMap<string, Counts>;
}

export interface CountedTraffic {
  readonly periods: readonly CountedPeriod[];
  /** The present time on the monotonic clock, and on the wall clock. */
  readonly nowMs: number;
  readonly atMs: number;
}

/** The counts of a route in each period that lies between two times on the wall clock. */
export function countsBetween(
  { atMs, nowMs, periods }: CountedTraffic,
  address: string,
  fromMs: number,
  toMs = Infinity,
): Counts[] {
  const offsetMs = atMs - nowMs;
  return periods
    .filter((period) => period.fromMs + offsetMs >= fromMs && period.toMs + offsetMs <= toMs)
    .map((period) => period.routes.get(address))
    .filter((counts) => counts !== undefined);
}
