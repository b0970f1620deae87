/** Durations in days. */
import { DAY_MS, HOUR_MS } from "../../shared/core/time.js";

/** Go's durations have no days, in which logs are kept and silences are counted. */
export function daysAsHours(duration: string): string {
  return duration.replace(
    /^(\d+(?:\.\d+)?)d/,
    (_part, days) => `${(Number(days) * DAY_MS) / HOUR_MS}h`,
  );
}
