/** Builds `Description.Replications`. */
import { compareText } from "../../../../shared/core/compare-text.js";
import type { ReplicationReport } from "../../../../shared/docker-api/pool.js";
import { ageMs, type HostTime } from "./age.js";
import { LATE_AFTER_MS } from "./failure-streak.js";
import type { StoredMoment } from "./ledger.js";

export type ReplicationReports = Record<string, ReplicationReport>;

interface ReportInput {
  readonly assignedKeys: readonly string[];
  readonly keysWithSnapshots: readonly string[];
  readonly moments: readonly StoredMoment[];
  readonly errorOf: (key: string) => string | undefined;
  readonly now: HostTime;
}

/** @returns undefined if there is nothing to report */
export function replicationReports(input: ReportInput): ReplicationReports | undefined {
  const keys = [...new Set([...input.assignedKeys, ...input.keysWithSnapshots])].sort(compareText);
  if (keys.length === 0) return undefined;
  return Object.fromEntries(keys.map((key) => [key, reportOf(key, input)]));
}

function reportOf(key: string, input: ReportInput): ReplicationReport {
  const report: ReplicationReport = {};
  if (input.keysWithSnapshots.includes(key)) report.HasSnapshots = true;
  const error = input.errorOf(key);
  if (error !== undefined) report.Error = error;
  for (const { began, volumes } of input.moments) {
    const volume = volumes.find((received) => received.key === key);
    if (volume === undefined) continue;
    const { copyId, leaseId } = volume;
    report.Received = { CopyID: copyId, ...(leaseId !== undefined && { LeaseID: leaseId }) };
    if (ageMs(began, input.now) > LATE_AFTER_MS)
      report.LateSince = new Date(began.wallMs).toISOString();
  }
  return report;
}
