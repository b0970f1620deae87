/** The records of backups as the API shows them. */
import type {
  BackupList,
  BackupStatus,
  EndedOperationStatus,
} from "../../../../shared/docker-api/backups.js";
import type { BackupRecord, EndedRun } from "../../../../shared/model/backup.js";
import { serviceName } from "../../../../shared/model/service.js";
import { NO_REPOSITORY, policyOf, repositorySettings } from "../../../backups/core/policies.js";
import { isOverdue, nextBackupMs } from "../../../backups/core/records.js";
import type { StoreView } from "../../../store/core/view.js";
import { formatTime } from "../../core/format-time.js";

export function showBackups(view: StoreView, atMs: number): BackupList {
  const settings = repositorySettings(view);
  return {
    ...(settings && { Repository: settings.repository, Image: settings.image }),
    Volumes: view.backups().map((record) => showRecord(view, record, atMs)),
  };
}

function showRecord(view: StoreView, record: BackupRecord, atMs: number): BackupStatus {
  const { history, id, lastGoodMs, plan, run, snapshots } = record;
  const { policy, service } = (plan && policyOf(view, id)) ?? {};
  const hasRepository = repositorySettings(view) !== undefined;
  const nextMs = policy && hasRepository ? nextBackupMs(record, policy) : undefined;
  const Overdue = policy !== undefined && isOverdue(record, policy, atMs);
  const failures = (["backup", "verify", "restore"] as const).flatMap((operation) => {
    const last = history.find((one) => one.operation === operation);
    // A failed restore has left everything as it was, and matters only until something else has worked.
    const matters = last?.result === "failed" && (operation !== "restore" || last === history[0]);
    return matters ? `the last ${operation} failed: ${last.message}` : [];
  });
  return {
    Name: id,
    HasPolicy: policy !== undefined,
    ...(service && { ServiceID: service.id, ServiceName: serviceName(service.frame) }),
    ...(policy?.schedule && { Schedule: policy.schedule.expression }),
    ...(nextMs !== undefined && { NextAt: formatTime(nextMs) }),
    ...(lastGoodMs !== undefined && { LastGoodAt: formatTime(lastGoodMs) }),
    Overdue,
    Problems: [
      ...(policy && !hasRepository ? [NO_REPOSITORY] : []),
      ...(Overdue ? ["the backup is overdue"] : []),
      ...failures,
    ],
    ...(run && { Running: { ...showStart(run), Step: run.step } }),
    History: history.map((one) => ({
      ...showStart(one),
      EndedAt: formatTime(one.endedAtMs),
      Result: one.result,
      Message: one.message,
    })),
    Snapshots: snapshots.map(({ atMs, bytes, content, id }) => ({
      ID: id,
      Time: formatTime(atMs),
      Content: content,
      Bytes: bytes,
    })),
  };
}

function showStart({
  by,
  id,
  operation,
  startedAtMs,
}: Pick<EndedRun, "by" | "id" | "operation" | "startedAtMs">): Omit<
  EndedOperationStatus,
  "EndedAt" | "Message" | "Result"
> {
  return { ID: id, Operation: operation, By: by, StartedAt: formatTime(startedAtMs) };
}
