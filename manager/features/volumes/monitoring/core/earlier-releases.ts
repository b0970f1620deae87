/** The events of a leader of release 0.3.0, which keeps its operations in the table of backups. */
import type { ClusterEvent } from "../../../../monitoring/events/core/cluster-event.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { newlyEnded, operationEvent } from "./volume-events.js";

export function earlierBackupEvents(change: StoreEvent): readonly ClusterEvent[] {
  if (change.type !== "backup" || change.after === undefined) return [];
  const { after, before } = change;
  const { history, id, run, updatedAtMs } = after;
  const started = run && run.id !== before?.run?.id ? [run] : [];
  return [...newlyEnded(before?.history ?? [], history), ...started].map((operation) =>
    operationEvent(id, operation, updatedAtMs),
  );
}
