/** What a record says about the content of its volume. */
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { Node } from "../../../../../shared/model/node.js";
import { volumesAreReplicated } from "../../../../../shared/model/volumes/local-volumes.js";
import { REPLICATED_SUFFIX, volumeNameOf } from "../../../../../shared/model/volumes/volume-key.js";
import type { BackupLog } from "../../../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { userOfSlot } from "./mounts.js";
import { nodesWithSnapshots } from "./snapshot-holders.js";

export const NO_BACKUPS: BackupLog = { snapshots: [], incomplete: [], history: [] };

/**
 * The name under which the record is indexed. The record of replicated data does not share the name of its
 * members' volumes, so that no task can mount it.
 */
export function recordNameOf(key: string): string {
  return key.endsWith(REPLICATED_SUFFIX) ? key : volumeNameOf(key);
}

export function emptyVolume(view: StoreView, key: string): Volume {
  const facts = { slots: [], copies: [], options: { driver: {}, labels: {} }, backups: NO_BACKUPS };
  return { key, name: recordNameOf(key), epoch: epochOf(view), ...facts };
}

/** Backups from before a volume became a member do not count, because the other members refill it. */
export function hasBackups({ backups, memberOf }: Pick<Volume, "backups" | "memberOf">): boolean {
  if (memberOf !== undefined) return false;
  return backups.lastGoodMs !== undefined || backups.snapshots.length > 0;
}

/** A restored state can be older than a volume's first backup, which only a listing of the repository shows. */
export function mayHaveBackups(view: StoreView, volume: Volume): boolean {
  if (hasBackups(volume)) return true;
  if (volume.policy === undefined || currentCopy(volume)?.doubt === undefined) return false;
  const { knownEpoch, settings } = findRecord(view, "repository", CLUSTER_BACKUP)?.facts ?? {};
  return settings !== undefined && knownEpoch !== volume.epoch;
}

/** Whether a node of the cluster is the volume's standby. It may be down. */
export function hasStandby(view: StoreView, { standby }: Volume): boolean {
  return standby?.node !== undefined && view.node(standby.node.id) !== undefined;
}

/** The nodes that report a moment of the copy, whether or not they are still its standby. They may be down. */
export function nodesWithMoment(
  view: StoreView,
  { key }: Volume,
  copy: VolumeCopy | undefined,
): readonly Node[] {
  if (copy === undefined) return [];
  return nodesWithSnapshots(view, key).filter(
    ({ description }) => description?.Replications?.[key]?.Received?.CopyID === copy.id,
  );
}

/** The nodes whose snapshots may be the volume's last content, and have not been given up by a user. */
export function nodesWithLastSnapshots(view: StoreView, volume: Volume): readonly Node[] {
  const { key, snapshotsToDrop = [], standby } = volume;
  if (standby === undefined) return nodesWithMoment(view, volume, currentCopy(volume));
  return nodesWithSnapshots(view, key).filter(({ id }) => !snapshotsToDrop.includes(id));
}

/** Whether a standby, a former standby or a former primary may have the volume's content. */
export function mayHaveSnapshots(view: StoreView, volume: Volume): boolean {
  return hasStandby(view, volume) || nodesWithLastSnapshots(view, volume).length > 0;
}

/** Whether the record has nothing but past operations, as after the restore of a mistyped name. Their clients read the result there. */
export function hasOnlyHistory({ backups, copies, policy, slots }: Volume): boolean {
  return policy === undefined && copies.length + slots.length + backups.snapshots.length === 0;
}

/** The copy that tasks use. */
export function currentCopy({ copies }: Pick<Volume, "copies">): VolumeCopy | undefined {
  return copies.find(({ role }) => role === "current");
}

/** The node with the current copy, which may be down. */
export function currentNode(view: StoreView, volume: Volume): Node | undefined {
  const copy = currentCopy(volume);
  return copy === undefined || copy.doubt === "missing" ? undefined : view.node(copy.nodeId);
}

/** Whether an empty start would pass over content that a node or the repository has. */
export function hasContent(view: StoreView, volume: Volume): boolean {
  return (
    mayHaveBackups(view, volume) ||
    mayHaveSnapshots(view, volume) ||
    volume.copies.some(({ nodeId, role }) => role !== "scratch" && view.node(nodeId) !== undefined)
  );
}

/**
 * Whether the volume is one member's part of replicated data, and has lost its current copy for good. Its own
 * backups, a copy that may have moved, or a spare that may be the current one leave the choice to a user.
 */
export function isLostMember(view: StoreView, volume: Volume): boolean {
  if (currentNode(view, volume) !== undefined || mayHaveBackups(view, volume)) return false;
  if (mayHaveSnapshots(view, volume)) return false;
  const current = currentCopy(volume);
  if (current?.doubt === "missing") return false;
  if (current === undefined && volume.copies.some((copy) => isSpare(volume, copy))) return false;
  return isReplica(view, volume);
}

/** Whether a backup policy or the label of a service says that the volume is replicated. */
export function isReplica(view: StoreView, { memberOf, slots }: Volume): boolean {
  return (
    memberOf !== undefined ||
    slots.some((slot) => volumesAreReplicated(userOfSlot(view, slot)?.service.frame.Labels))
  );
}

/** A spare copy has the volume's name and has never been current, so it is not known to be outdated. */
export function isSpare({ name }: Volume, copy: VolumeCopy): boolean {
  return (
    copy.role === "kept" && copy.name === name && (copy.replacedAtMs ?? copy.renameTo) === undefined
  );
}

/**
 * Makes one of the copies the current one, and keeps the copy that was current.
 * @param chosen undefined leaves no copy current
 */
export function withCurrent(
  copies: readonly VolumeCopy[],
  chosen: VolumeCopy | undefined,
  atMs: number,
): VolumeCopy[] {
  const result: VolumeCopy[] = [];
  for (const copy of copies) {
    if (copy === chosen) result.push({ ...withoutMarks(copy), role: "current" });
    else if (copy.role !== "current") result.push(copy);
    // A missing copy is on no node, so there is nothing to keep.
    else if (copy.doubt !== "missing") result.push(asReplaced(copy, atMs));
  }
  return result;
}

export function asReplaced(copy: VolumeCopy, atMs: number): VolumeCopy {
  return { ...withoutMarks(copy), role: "kept", replacedAtMs: atMs };
}

/** These fields hold only for the role that the copy had. */
function withoutMarks(copy: VolumeCopy): VolumeCopy {
  const {
    chosenAtMs: _chosenAtMs,
    doubt: _doubt,
    renameTo: _renameTo,
    replacedAtMs: _replacedAtMs,
    snapshot: _snapshot,
    ...plain
  } = copy;
  return plain;
}
