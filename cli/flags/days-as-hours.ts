/** Durations in days. */
import { DAY_MS, HOUR_MS } from "../../shared/core/time.js";

/**
 * Rewrites `7d` as `168h`. Go's durations have no unit for days, but users give the age of logs and
 * the length of a silence in days.
 */
export function daysAsHours(duration: string): string {
  return duration.replace(
    /^(\d+(?:\.\d+)?)d/,
    (_part, days) => `${(Number(days) * DAY_MS) / HOUR_MS}h`,
  );
}
