/** Operations on volumes, and their backups, as the API shows them. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type {
  EndedOperationStatus,
  OperationStatus,
  RunningOperation,
  ShownSnapshot,
} from "../../../../../shared/docker-api/backups.js";
import type { RevertPlan } from "../../../../../shared/docker-api/volume.js";
import { NotFoundError } from "../../../../../shared/errors/cluster-error.js";
import { isKeptBackup } from "../../../../../shared/model/backup.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import type { Snapshot } from "../../../../../shared/records/backups.js";
import type {
  EndedOperation,
  VolumeOperation,
} from "../../../../../shared/records/volume-operation.js";
import { allOperations } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { RevertPreview } from "../../operations/core/user-requests/plan-revert.js";
import { endedOperations } from "../../records/core/ended-operations.js";

type Start = Pick<VolumeOperation, "by" | "id" | "operation" | "startedAtMs">;
type Running = Start & Pick<VolumeOperation, "nodeId" | "progress" | "step" | "volumes">;

/** @throws NotFoundError */
export function showOperation(view: StoreView, id: string): OperationStatus {
  const running = allOperations(view).find((operation) => operation.id === id);
  if (running !== undefined) return showRunning(running);
  const ended = endedOperations(view).find((operation) => operation.id === id);
  if (ended === undefined) throw new NotFoundError("operation", id);
  return showEnded(ended);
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
  verificationId,
  ...start
}: EndedOperation): EndedOperationStatus {
  return {
    ...showStart(start),
    EndedAt: formatTime(endedAtMs),
    Result: result,
    Message: message,
    ...(verificationId !== undefined && { VerificationID: verificationId }),
  };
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

export function showRevertPlan(preview: RevertPreview, atMs: number): RevertPlan {
  const { backup, copy, standby, volumes, warnings } = preview;
  return {
    Volumes: volumes,
    Warnings: warnings,
    ...(standby && {
      Standby: {
        NodeID: standby.node.id,
        Hostname: nodeHostname(standby.node),
        ...(standby.takenAtMs !== undefined && {
          AgeSeconds: Math.round(Math.max(0, atMs - standby.takenAtMs) / SECOND_MS),
        }),
      },
    }),
    ...(backup && { Backup: showSnapshot(backup) }),
    ...(copy && {
      Copy: { ID: copy.id, Name: copy.name, NodeID: copy.nodeId, Hostname: copy.hostname },
    }),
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
