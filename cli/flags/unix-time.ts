/** `--since` and `--until`: a time, or a duration before now. */
import { NS_PER_MS } from "../../shared/core/time.js";
import { formatUnixTime, parseTimestamp } from "../../shared/model/timestamp.js";
import { daysAsHours } from "./days-as-hours.js";

/**
 * @param value undefined or empty if the flag is not set
 * @param nowMs wall clock
 * @returns seconds since 1970
 * @throws BadValueError
 */
export async function unixTime(
  flag: string,
  value: string | undefined,
  nowMs: number,
): Promise<string | undefined> {
  if (value === undefined || value === "") return undefined;
  // Docker's forms keep their nanoseconds, and do not load the parser of words.
  const atNs = parseTimestamp(daysAsHours(value), nowMs);
  if (atNs !== undefined) return formatUnixTime(atNs);
  const { typedTimeMs } = await import("./typed-time.js");
  return formatUnixTime(BigInt(typedTimeMs(flag, value, nowMs)) * BigInt(NS_PER_MS));
}
