/**
 * Decides whether a new version has too many errors or crashes. Canaries and watched releases share
 * these rules.
 */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import { type Counts, errorsOfGroup } from "../../../../shared/model/traffic.js";

/** With fewer requests than this, the retries of a single request could decide. */
export const REQUESTS_MIN = 20;
/**
 * The width of the confidence interval, in standard deviations. The usual 1.96 suits a single test,
 * but this test is repeated every second.
 */
const Z = 3;
/** The former version is measured only once, so the usual width applies to it. */
const Z_OF_BASELINE = 1.96;
/**
 * The increase of errors that is tolerated, in percentage points. On a busy site, even a harmless
 * increase is more than chance.
 */
const MARGIN = 2;

/** Two crashes may be bad luck, or a user's `docker kill`. */
const CRASHES_MIN = 3;
/** Tasks may crash for this long because a service that they need is still starting. */
export const CRASHING_MS = 20 * SECOND_MS;
const CRASH_COUNTS_FOR_MS = 5 * MINUTE_MS;

/** The percentage of errors that a new version may have, given the counts of the version before. */
export function limitAfter(baseline: Counts): number {
  if (baseline.errors === 0) return MARGIN;
  return errorInterval(baseline, Z_OF_BASELINE).upper + MARGIN;
}

/** Whether the errors exceed the percentage by more than chance can explain. */
export function isClearlyAbove(counts: Counts, limit: number): boolean {
  return counts.requests >= REQUESTS_MIN && errorInterval(counts).lower > limit;
}

export function errorPercentage({ errors, requests }: Counts): number {
  return requests === 0 ? 0 : (errors / requests) * 100;
}

/** The score interval of the percentage of errors (Wilson, 1927). It needs at least one request. */
export function errorInterval(
  { errors, requests }: Counts,
  z = Z,
): { readonly lower: number; readonly upper: number } {
  const middle = errors + z ** 2 / 2;
  const spread = z * Math.sqrt((errors * (requests - errors)) / requests + z ** 2 / 4);
  const scale = 100 / (requests + z ** 2);
  return { lower: (middle - spread) * scale, upper: (middle + spread) * scale };
}

/**
 * Leaves out the failed requests of the client with the most errors, and those of unknown clients.
 * @param whole decides which client that is, if `counts` are only a part of it
 */
export function withoutWorstClient(counts: Counts, whole = counts): Counts {
  const { errorsByClient = [] } = whole;
  const worst = errorsByClient.indexOf(Math.max(...errorsByClient));
  const known = (counts.errorsByClient ?? []).reduce((sum, count) => sum + count, 0);
  const errors = known - errorsOfGroup(counts, worst);
  return { requests: counts.requests - counts.errors + errors, errors };
}

/** @param crashesAtMs the times at which the tasks of one slot have crashed */
export function keepsCrashing(crashesAtMs: readonly number[]): boolean {
  const lastMs = Math.max(...crashesAtMs);
  const counted = crashesAtMs.filter((atMs) => lastMs - atMs <= CRASH_COUNTS_FOR_MS);
  return counted.length >= CRASHES_MIN && lastMs - Math.min(...counted) >= CRASHING_MS;
}
