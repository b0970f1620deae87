/** Events of volumes and their operations. Each follows from one change of a record. */
import { isBackupOperation } from "../../../../../shared/model/backup.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import type { VolumeCopy, VolumeFacts } from "../../../../../shared/records/volume.js";
import type {
  EndedOperation,
  VolumeOperation,
} from "../../../../../shared/records/volume-operation.js";
import type {
  Attributes,
  ClusterEvent,
  EventContext,
} from "../../../../monitoring/events/core/cluster-event.js";
import { operationOf } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  isCommitted,
  isFromStandby,
} from "../../../../scheduling/volumes/core/model/operation-kinds.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { recordChange } from "../../../../store/records/core/read-records.js";

type Operation = Partial<EndedOperation> & Pick<EndedOperation, "by" | "operation">;

export function volumeEvents(change: StoreEvent, context: EventContext): readonly ClusterEvent[] {
  const { after, before } = recordChange(change) ?? {};
  if (after?.kind === "volume-operation" && before === undefined) {
    const { by, operation, volumes } = after.facts;
    return volumes.map((key) => operationEvent(key, { by, operation }, after.updatedAtMs));
  }
  if (after?.kind === "volume-operation" && before?.kind === "volume-operation")
    return takeoverEvents(before.facts, after.facts, after.updatedAtMs);
  if (after === undefined) return [];
  // A new record may take over the history of an earlier release.
  const known = before
    ? historyOf(before)
    : historyOf(after).filter(({ endedAtMs }) => endedAtMs !== after.createdAtMs);
  const ended = newlyEnded(known, historyOf(after));
  const operationEvents = ended.map((operation) =>
    operationEvent(after.key, operation, after.updatedAtMs),
  );
  if (after.kind !== "volume" || before?.kind !== "volume") return operationEvents;
  const event = (action: string, attributes: Attributes): ClusterEvent => ({
    type: "volume",
    action,
    id: after.key,
    attributes: { name: after.key, ...attributes },
    atMs: after.updatedAtMs,
  });
  // A move keeps its original for a moment, which matters only if that outlasts the move.
  const isMoving = operationOf(context.view, after.key)?.operation === "move";
  const kept = isMoving ? [] : newlyKept(before.facts, after.facts, ended);
  return [
    ...operationEvents,
    ...kept.map(({ hostname, id }) => event("kept", { copy: id, node: hostname })),
    ...(before.facts.policy && !after.facts.policy ? [event("policy-removed", {})] : []),
  ];
}

/** The services of a takeover may take minutes to start, so its event follows the commit, and not its end. */
function takeoverEvents(
  before: VolumeOperation,
  after: VolumeOperation,
  atMs: number,
): ClusterEvent[] {
  if (!isFromStandby(after) || isCommitted(before) || !isCommitted(after)) return [];
  const [key = ""] = after.volumes;
  const attributes = {
    name: key,
    volumes: after.volumes.join(),
    trigger: after.by,
    message: after.committed.message,
  };
  return [{ type: "volume", action: "taken-over", id: key, attributes, atMs }];
}

function historyOf({ facts, kind }: StoredRecord): readonly EndedOperation[] {
  return kind === "volume" || kind === "repository" ? facts.backups.history : [];
}

export function newlyEnded(
  [known]: readonly EndedOperation[],
  [last]: readonly EndedOperation[],
): EndedOperation[] {
  return last && last.id !== known?.id ? [last] : [];
}

function newlyKept(
  before: VolumeFacts,
  after: VolumeFacts,
  [ended]: readonly EndedOperation[],
): VolumeCopy[] {
  const movedSinceMs = ended?.operation === "move" ? ended.startedAtMs : Infinity;
  // The id of a copy changes when its agent is upgraded.
  const wasKept = ({ id, name, nodeId }: VolumeCopy): boolean =>
    before.copies.some(
      (earlier) =>
        earlier.role === "kept" &&
        (earlier.id === id || (earlier.nodeId === nodeId && earlier.name === name)),
    );
  return after.copies
    .filter(({ snapshot }) => snapshot === undefined)
    .filter(
      (copy) =>
        copy.role === "kept" && (!wasKept(copy) || (copy.replacedAtMs ?? 0) >= movedSinceMs),
    );
}

export function operationEvent(
  key: string,
  { by, message = "", operation, result }: Operation,
  atMs: number,
): ClusterEvent {
  const type = isBackupOperation(operation) ? "backup" : "volume";
  const completed = operation === "move" ? "moved" : "reverted";
  return {
    type,
    action: type === "volume" && result === "completed" ? completed : (result ?? "started"),
    id: key,
    attributes: { name: key, operation, trigger: by, ...(message !== "" && { message }) },
    atMs,
  };
}
