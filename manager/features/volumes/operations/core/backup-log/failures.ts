/** Which failures of backups and verifications a retry may still end, and which need a person. */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import type { BackupLog } from "../../../../../../shared/records/backups.js";
import type { EndedOperation } from "../../../../../../shared/records/volume-operation.js";

/** A host reboots, and a deployment replaces a task, within this time. */
export const FIRST_RETRY_MS = 5 * MINUTE_MS;

/** The last operation of this kind, if it has failed. */
export function lastFailure(
  { history }: BackupLog,
  kind: EndedOperation["operation"],
): EndedOperation | undefined {
  const last = history.find(({ operation }) => operation === kind);
  return last?.result === "failed" ? last : undefined;
}

/** Whether the operation is not retried, or its first retry has failed too. */
export function isLasting({
  by,
  lastingFromMs = Infinity,
  reason,
  startedAtMs,
}: EndedOperation): boolean {
  if (startedAtMs >= lastingFromMs) return true;
  return reason !== "cancelled" && (by !== "schedule" || reason === "check");
}

/** The `lastingFromMs` of the next operation of this kind. */
export function nextLastingFromMs(
  log: BackupLog,
  kind: EndedOperation["operation"],
): number | undefined {
  const last = lastFailure(log, kind);
  if (last === undefined) return undefined;
  if (isLasting(last)) return last.startedAtMs;
  // A cancellation is no failure, and does not end the failures before it.
  if (last.reason === "cancelled") return last.lastingFromMs;
  return last.lastingFromMs ?? last.endedAtMs + FIRST_RETRY_MS;
}
