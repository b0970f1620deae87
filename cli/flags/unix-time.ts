/** `--since` and `--until`: a time, or a duration before now. */
import { DAY_MS, HOUR_MS, SECOND_MS } from "../../shared/core/time.js";
import { formatUnixTime, parseTimestamp } from "../../shared/model/timestamp.js";
import { BadValueError } from "../errors.js";

const LAST_MS = Date.UTC(9999, 0);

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

/** As `unixTime`, in the format of RFC 3339. */
export function isoTime(flag: string, value: string, nowMs: number): string {
  const atMs = Number(unixTime(flag, value, nowMs)) * SECOND_MS;
  return new Date(Math.min(atMs, LAST_MS)).toISOString();
}

/** Go's durations have no days, in which logs are kept and silences are counted. */
export function daysAsHours(duration: string): string {
  return duration.replace(
    /^(\d+(?:\.\d+)?)d/,
    (_part, days) => `${(Number(days) * DAY_MS) / HOUR_MS}h`,
  );
}
