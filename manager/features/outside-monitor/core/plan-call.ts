/** Whether and when the outside monitor is called, and what the cluster stores about it. */
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { Problem } from "../../../../shared/docker-api/problem.js";
import type { MonitorStatus } from "../../../../shared/records/monitor.js";
import type { Outcome } from "../../notifications/core/delivery.js";

const PERIOD_MS = MINUTE_MS;
/**
 * A failed call is repeated early, so that one lost request raises no alarm. Healthchecks takes
 * five calls a minute.
 */
const RETRY_MS = 15 * SECOND_MS;

/**
 * A new leader needs this long to open a problem. If it called sooner, a cluster that keeps
 * electing leaders would look healthy to the monitor, whatever else is wrong with it.
 */
export const FIRST_CALL_MS = 45 * SECOND_MS;

export type CallResult = Omit<MonitorStatus, "Since">;

/** @returns undefined if the monitor may be called */
export function withholdingReason(openProblems: readonly Problem[]): string | undefined {
  const [first, ...others] = openProblems.filter(
    (problem) => problem.Severity === "critical" && problem.SilencedUntil === undefined,
  );
  if (first === undefined) return undefined;
  return others.length === 0 ? first.Cause : `${first.Cause} (and ${others.length} more)`;
}

/** The time from the start of a call to the start of the next. */
export function intervalAfterMs({ kind, retryAfterMs = 0 }: Outcome): number {
  if (kind !== "unavailable") return PERIOD_MS;
  return Math.min(PERIOD_MS, Math.max(RETRY_MS, retryAfterMs));
}

/** @returns undefined if the result is the same as before, so that it costs no write */
export function changedStatus(
  stored: MonitorStatus,
  result: CallResult,
  wallMs: number,
): MonitorStatus | undefined {
  if (result.State !== stored.State) return { ...result, Since: new Date(wallMs).toISOString() };
  return result.Message === stored.Message ? undefined : { ...stored, Message: result.Message };
}
