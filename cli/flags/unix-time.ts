/** `--since` and `--until`: a time, or a duration before now. */
import { DAY_MS, HOUR_MS } from "../../shared/core/time.js";
import { formatUnixTime, parseTimestamp } from "../../shared/model/timestamp.js";
import { BadValueError } from "../errors.js";

/**
 * @param nowMs wall clock
 * @returns seconds since 1970
 * @throws BadValueError
 */
export function unixTime(flag: string, value: string, nowMs: number): string {
  const atNs = parseTimestamp(daysAsHours(value), nowMs);
  if (atNs !== undefined) return formatUnixTime(atNs);
  throw new BadValueError(
    `invalid value for --${flag}: "${value}" is neither a time, such as 2026-01-31T10:00:00, nor a duration, such as 10m`,
  );
}

/** Go's durations have no days, in which logs are kept and silences are counted. */
export function daysAsHours(duration: string): string {
  return duration.replace(
    /^(\d+(?:\.\d+)?)d/,
    (_part, days) => `${(Number(days) * DAY_MS) / HOUR_MS}h`,
  );
}
