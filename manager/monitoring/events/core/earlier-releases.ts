/** The events of a leader of release 0.3.0, which keeps its operations in the table of backups. */
import type { BackupRecord } from "../../../../shared/model/backup.js";
import type { Change, ClusterEvent } from "./cluster-event.js";
import { newlyEnded, operationEvent } from "./volume-events.js";

export function earlierBackupEvents({
  after,
  before,
}: Change<BackupRecord>): readonly ClusterEvent[] {
  if (after === undefined) return [];
  const { history, id, run, updatedAtMs } = after;
  const started = run && run.id !== before?.run?.id ? [run] : [];
  return [...newlyEnded(before?.history ?? [], history), ...started].map((operation) =>
    operationEvent(id, operation, updatedAtMs),
  );
}
