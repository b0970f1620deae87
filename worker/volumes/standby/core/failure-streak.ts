/** Turns failures in a row into a report that rarely changes, because each change is an entry of the managers' log. */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";

/** A restart of the peer's `skepd` or an election takes less. */
export const LATE_AFTER_MS = 15 * SECOND_MS;
/** A message may have a number or an id that differs with each failure. */
const REPORT_STAYS_MS = 5 * MINUTE_MS;

export interface FailureStreak {
  readonly count: number;
  readonly sinceMs: number;
  /** Absent while the streak is short. */
  readonly report?: { readonly message: string; readonly atMs: number };
}

export function withFailure(
  streak: FailureStreak | undefined,
  message: string,
  nowMs: number,
): FailureStreak {
  if (streak === undefined) return { count: 1, sinceMs: nowMs };
  const { count, report, sinceMs } = streak;
  const dueMs = report === undefined ? sinceMs + LATE_AFTER_MS : report.atMs + REPORT_STAYS_MS;
  return {
    ...streak,
    count: count + 1,
    ...(nowMs >= dueMs && { report: { message, atMs: nowMs } }),
  };
}
