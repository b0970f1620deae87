/** Chooses the backups to read. Those that one operation took of a group have one time: they are a moment. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { isKeptBackup } from "../../../../shared/model/backup.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import { fail } from "../../../operations/core/step.js";
import type { StoreView } from "../../../store/core/view.js";
import { policyOf } from "../../../volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../volumes/core/model/volume-state.js";
import { homeOf, volumeOf } from "../copies.js";
import { firstKey, type Intent } from "../nodes/choose-node.js";

export interface Backup {
  readonly key: string;
  readonly snapshot: Snapshot;
}

/** The good snapshots of a volume, newest first. */
export type SnapshotsOf = (key: string) => readonly Snapshot[];

/** The time of the newest moment that all of the lists have. */
export function newestMoment(lists: readonly (readonly Snapshot[])[]): number | undefined {
  const times = lists.map((list) => new Set(list.map(({ atMs }) => atMs)));
  return lists[0]?.find(({ atMs }) => times.every((one) => one.has(atMs)))?.atMs;
}

/** For a user or a schedule. Volumes that have no fitting backup are left out, unless they were named. @throws FailedPreconditionError */
export function chooseBackups(
  view: StoreView,
  intent: Intent,
  snapshotsOf: SnapshotsOf,
): readonly Backup[] {
  const { snapshotId, untilMs = Infinity, volumes, named = volumes } = intent;
  const members = volumes.flatMap((key) => {
    const volume = volumeOf(view, key);
    const all = snapshotsOf(key).filter((one) => snapshotId !== undefined || !isKeptBackup(one));
    const own = snapshotId === undefined && untilMs === Infinity ? ofLineage(volume, all) : [];
    const id = key === firstKey(intent) ? snapshotId : undefined;
    // Times are shown in whole seconds, and one that was shown must select its backup.
    const fitting = (own.length > 0 ? own : all).filter(
      (one) => one.id.startsWith(id ?? "") && one.atMs - (one.atMs % SECOND_MS) <= untilMs,
    );
    const isNamed = named.includes(key);
    if (isNamed && all.length === 0) fail(`the repository has no backup of ${key}`);
    if (isNamed && (id === undefined ? fitting.length === 0 : fitting.length !== 1))
      fail(
        `the repository has ${fitting.length > 0 ? "several backups" : "no backup"} of ${key} ${id === undefined ? "up to that time" : `with the id ${id}`}: see \`skep backup ls ${key}\``,
      );
    // The old backups of a volume that has lost its policy must not hold the others back.
    const counts = isNamed || policyOf(view, key) !== undefined;
    return fitting.length === 0 ? [] : { key, fitting, counts, isLost: !homeOf(view, volume) };
  });
  const atMs =
    newestMoment(members.filter(({ counts }) => counts).map(({ fitting }) => fitting)) ??
    members.find(({ key }) => key === firstKey(intent))?.fitting[0]?.atMs ??
    0;
  return members.flatMap(({ counts, fitting, isLost, key }) => {
    const snapshot = fitting.reduce((a, b) =>
      Math.abs(b.atMs - atMs) < Math.abs(a.atMs - atMs) ? b : a,
    );
    return counts || isLost || snapshot.atMs === atMs ? { key, snapshot } : [];
  });
}

/** For a recovery, which no user confirms. @throws FailedPreconditionError */
export function usableBackups(
  group: readonly Volume[],
  snapshotsOf: SnapshotsOf,
): readonly Backup[] {
  const lists = group.map((volume) => {
    const all = snapshotsOf(volume.key);
    const own = ofLineage(volume, all);
    const usable = own.filter(({ check }) => check !== "failed");
    if (all.length === 0) fail(`volume ${volume.key} has no backup`);
    if (own.length === 0) fail(`the backups of volume ${volume.key} are of an earlier content`);
    if (usable.length === 0) fail(`the backups of volume ${volume.key} have failed their check`);
    return usable;
  });
  const atMs = newestMoment(lists);
  // Release 0.3.0 backed up each volume by itself, and knew no lineages.
  const all = group.map(({ key }) => snapshotsOf(key));
  const areSeparate =
    newestMoment(all) === undefined && all.flat().every(({ lineage }) => !lineage);
  return group.map(({ key }, at) => ({
    key,
    snapshot:
      lists[at]?.find((one) => areSeparate || one.atMs === atMs) ??
      fail(
        `the volumes ${group.map((one) => one.key).join(", ")} have no usable backups of one moment`,
      ),
  }));
}

export function backupWarnings(backups: readonly Backup[]): string[] {
  const failed = backups.filter(({ snapshot }) => snapshot.check === "failed");
  const areApart = new Set(backups.map(({ snapshot }) => snapshot.atMs)).size > 1;
  return [
    ...failed.map(
      ({ key, snapshot }) => `${describeSnapshot(snapshot)} of ${key} has failed its check`,
    ),
    ...(areApart
      ? [`the backups of ${backups.map(({ key }) => key).join(", ")} are not of one moment`]
      : []),
  ];
}

/** Those of the current copy's lineage, or without such a copy, of the newest backup's. */
export function ofLineage(volume: Volume, snapshots: readonly Snapshot[]): readonly Snapshot[] {
  const copy = volume.policy?.distributed ? undefined : currentCopy(volume);
  const own = (copy ?? snapshots.find((one) => !isKeptBackup(one)))?.lineage ?? "";
  return snapshots.filter(({ lineage = "" }) => lineage === own);
}
