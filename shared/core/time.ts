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
const NS_PER_UNIT: ReadonlyMap<string, number> = new Map([
  ["ns", 1],
  ["us", NS_PER_US],
  ["\u00b5s", NS_PER_US], // the micro sign
  ["\u03bcs", NS_PER_US], // the Greek letter
  ["ms", NS_PER_MS],
  ["s", SECOND_NS],
  ["m", MINUTE_NS],
  ["h", HOUR_NS],
]);
const DURATION_PART = /(\d+(?:\.\d*)?|\.\d+)([a-z\u00b5\u03bc]*)/gy;

/** Reads a duration in Go's notation: `10s`, `1m30s`, `1.5h`, `-1s`, `0`. It is not rounded, and has no limit. */
export function parseGoDuration(
  input: string,
): { readonly ns: number } | { readonly problem: string } {
  const text = input.replace(/^[+-]/, "");
  if (text === "0") return { ns: 0 };
  let ns = 0;
  let end = 0;
  for (const [part, amount, unit = ""] of text.matchAll(DURATION_PART)) {
    if (amount === text)
      return { problem: `missing unit in duration (write ${text}s for seconds)` };
    if (unit === "") break;
    const perUnitNs = NS_PER_UNIT.get(unit);
    if (perUnitNs === undefined)
      return { problem: `unknown unit "${unit}" (use ns, us, ms, s, m or h)` };
    ns += Number(amount) * perUnitNs;
    end += part.length;
  }
  if (text === "" || end !== text.length)
    return { problem: "must be a duration such as 10s or 1m30s" };
  return { ns: input.startsWith("-") ? -ns : ns };
}

/** Writes a duration as Go does: `1h0m0s`, `1.5s`, `20ms`, `0s`. */
export function goDuration(durationNs: number): string {
  if (durationNs < 0) return `-${goDuration(-durationNs)}`;
  if (durationNs === 0) return "0s";
  if (durationNs < NS_PER_US) return `${durationNs}ns`;
  if (durationNs < NS_PER_MS) return `${durationNs / NS_PER_US}µs`;
  if (durationNs < SECOND_NS) return `${durationNs / NS_PER_MS}ms`;
  const hours = Math.floor(durationNs / HOUR_NS);
  const minutes = Math.floor(durationNs / MINUTE_NS);
  const larger = `${hours > 0 ? `${hours}h` : ""}${minutes > 0 ? `${minutes % 60}m` : ""}`;
  return `${larger}${(durationNs % MINUTE_NS) / SECOND_NS}s`;
}
