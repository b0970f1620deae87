/** Units of time. Skep counts in milliseconds, and Docker's API in nanoseconds. */

export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

export const NS_PER_US = 1_000;
export const NS_PER_MS = 1_000_000;
export const SECOND_NS = SECOND_MS * NS_PER_MS;
export const MINUTE_NS = 60 * SECOND_NS;
export const HOUR_NS = 60 * MINUTE_NS;
export const DAY_NS = 24 * HOUR_NS;

/** The units in which Go and Docker's flags write durations. */
export const NS_PER_UNIT: Readonly<Record<string, number>> = {
  ns: 1,
  us: NS_PER_US,
  "\u00b5s": NS_PER_US, // the micro sign
  "\u03bcs": NS_PER_US, // the Greek letter
  ms: NS_PER_MS,
  s: SECOND_NS,
  m: MINUTE_NS,
  h: HOUR_NS,
};

/** Writes a duration as Go does: `1h0m0s`, `1.5s`, `20ms`, `0s`. */
export function goDuration(durationNs: number): string {
  if (durationNs < 0) return `-${goDuration(-durationNs)}`;
  if (durationNs === 0) return "0s";
  if (durationNs < NS_PER_US) return `${durationNs}ns`;
  if (durationNs < NS_PER_MS) return `${durationNs / NS_PER_US}µs`;
  if (durationNs < SECOND_NS) return `${durationNs / NS_PER_MS}ms`;
  const [hours, minutes] = [Math.floor(durationNs / HOUR_NS), Math.floor(durationNs / MINUTE_NS)];
  const larger = `${hours > 0 ? `${hours}h` : ""}${minutes > 0 ? `${minutes % 60}m` : ""}`;
  return `${larger}${(durationNs % MINUTE_NS) / SECOND_NS}s`;
}
