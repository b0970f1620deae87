/** Operations on volumes, and their backups, as the API shows them. */
import type {
  EndedOperationStatus,
  OperationStatus,
  RunningOperation,
  ShownSnapshot,
} from "../../../../shared/docker-api/backups.js";
import { NotFoundError } from "../../../../shared/errors/cluster-error.js";
import { CLUSTER_BACKUP, isKeptBackup } from "../../../../shared/model/backup.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import type {
  EndedOperation,
  VolumeOperation,
} from "../../../../shared/records/volume-operation.js";
import type { StoreView } from "../../../store/core/view.js";
import { allOperations, allVolumes, repositoryFacts } from "../../../volumes/core/read-volumes.js";
import { formatTime } from "../../core/format-time.js";

type Start = Pick<VolumeOperation, "by" | "id" | "operation" | "startedAtMs">;
type Running = Start & Pick<VolumeOperation, "nodeId" | "progress" | "step" | "volumes">;

/**
 * An operation has failed if it has for any of its volumes.
 * @throws NotFoundError
 */
export function showOperation(view: StoreView, id: string): OperationStatus {
  const running = allOperations(view).find((one) => one.id === id);
  if (running !== undefined) return showRunning(running);
  const owners = [{ ...repositoryFacts(view), key: CLUSTER_BACKUP }, ...allVolumes(view)];
  const results = owners.flatMap(({ backups, key }) => {
    const result = backups.history.find((one) => one.id === id);
    return result === undefined ? [] : { ...result, key };
  });
  const ended = results.find(({ result }) => result === "failed") ?? results[0];
  if (ended === undefined) throw new NotFoundError("operation", id);
  return showEnded({ ...ended, message: joinMessages(results) });
}

/** Names the volumes if their messages differ. A failure that another message quotes is not repeated. */
function joinMessages(results: readonly { key: string; message: string }[]): string {
  const shown = results.filter(
    ({ message }) => !results.some((other) => other.message.endsWith(`failed: ${message}`)),
  );
  const [first = "", ...others] = new Set(shown.map(({ message }) => message));
  return others.length === 0
    ? first
    : shown.map(({ key, message }) => `${key}: ${message}`).join("; ");
}

export function showRunning({
  nodeId,
  progress,
  step,
  volumes,
  ...start
}: Running): RunningOperation {
  return {
    ...showStart(start),
    Step: step,
    Volumes: volumes,
    ...(nodeId && { NodeID: nodeId }),
    ...(progress && { Progress: { Bytes: progress.bytes, TotalBytes: progress.totalBytes } }),
  };
}

export function showEnded({
  endedAtMs,
  message,
  result,
  ...start
}: EndedOperation): EndedOperationStatus {
  return { ...showStart(start), EndedAt: formatTime(endedAtMs), Result: result, Message: message };
}

export function showSnapshot(snapshot: Snapshot): ShownSnapshot {
  const { atMs, bytes, check, content, id } = snapshot;
  return {
    ID: id,
    Time: formatTime(atMs),
    Content: content,
    Bytes: bytes,
    ...(check && { Check: check }),
    ...(isKeptBackup(snapshot) && { Kept: true }),
  };
}

function showStart({
  by,
  id,
  operation,
  startedAtMs,
}: Start): Pick<OperationStatus, "By" | "ID" | "Operation" | "StartedAt"> {
  return { ID: id, Operation: operation, By: by, StartedAt: formatTime(startedAtMs) };
}
