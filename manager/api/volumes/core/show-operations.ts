/** Operations on volumes, and their backups, as the API shows them. */
import type {
  EndedOperationStatus,
  OperationStatus,
  RunningOperation,
  ShownSnapshot,
} from "../../../../shared/docker-api/backups.js";
import { NotFoundError } from "../../../../shared/errors/cluster-error.js";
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
  const results = [repositoryFacts(view), ...allVolumes(view)].flatMap(({ backups }) =>
    backups.history.filter((one) => one.id === id),
  );
  const ended = results.find(({ result }) => result === "failed") ?? results[0];
  if (ended === undefined) throw new NotFoundError("operation", id);
  const messages = new Set(results.map(({ message }) => message));
  return showEnded({ ...ended, message: [...messages].join("; ") });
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

export function showSnapshot({ atMs, bytes, check, content, id }: Snapshot): ShownSnapshot {
  return {
    ID: id,
    Time: formatTime(atMs),
    Content: content,
    Bytes: bytes,
    ...(check && { Check: check }),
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
