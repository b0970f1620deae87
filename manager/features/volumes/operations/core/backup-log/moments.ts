/** Chooses the backups to read. Those that one operation took of a group have one time: they are a moment. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import { isKeptBackup } from "../../../../../../shared/model/backup.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import type { Verification } from "../../../../../../shared/records/volume-operation.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { policyOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import { homeOf, volumeOf } from "../copies.js";
import { firstKey, type Intent } from "../nodes/choose-node.js";

export interface Backup {
  readonly key: string;
  readonly snapshot: Snapshot;
}

/** What a request or an operation says about the backups to read. */
type BackupChoice = Pick<Intent, "named" | "volumes"> &
  Pick<Verification, "snapshotId" | "untilMs">;

/** The good snapshots of a volume, newest first. */
export type SnapshotsOf = (key: string) => readonly Snapshot[];

/** The time of the newest moment that all of the lists have. */
export function newestMoment(lists: readonly (readonly Snapshot[])[]): number | undefined {
  const times = lists.map((list) => new Set(list.map(({ atMs }) => atMs)));
  return lists[0]?.find(({ atMs }) => times.every((timesOfList) => timesOfList.has(atMs)))?.atMs;
}

/**
 * Chooses the backups for a user or a schedule. Volumes that have no fitting backup are left out, unless they were named.
 * @throws FailedPreconditionError
 */
export function chooseBackups(
  view: StoreView,
  choice: BackupChoice,
  snapshotsOf: SnapshotsOf,
): readonly Backup[] {
  const { volumes, named = volumes } = choice;
  const members = volumes
    .map((key) => ({
      key,
      fitting: fittingSnapshots(view, choice, key, snapshotsOf(key)),
      // The old backups of a volume that has lost its policy must not hold the others back.
      decidesMoment: named.includes(key) || policyOf(view, key) !== undefined,
    }))
    .filter(({ fitting }) => fitting.length > 0);
  const deciding = members.filter(({ decidesMoment }) => decidesMoment);
  const first = members.find(({ key }) => key === firstKey(choice));
  const momentMs =
    newestMoment(deciding.map(({ fitting }) => fitting)) ?? first?.fitting[0]?.atMs ?? 0;

  const backups: Backup[] = [];
  for (const { decidesMoment, fitting, key } of members) {
    const snapshot = fitting.reduce((closest, other) =>
      Math.abs(other.atMs - momentMs) < Math.abs(closest.atMs - momentMs) ? other : closest,
    );
    const isLost = homeOf(view, volumeOf(view, key)) === undefined;
    if (decidesMoment || isLost || snapshot.atMs === momentMs) backups.push({ key, snapshot });
  }
  return backups;
}

/** @throws FailedPreconditionError the request names the volume, and no snapshot fits, or several have the id */
function fittingSnapshots(
  view: StoreView,
  choice: BackupChoice,
  key: string,
  snapshots: readonly Snapshot[],
): readonly Snapshot[] {
  const { snapshotId, untilMs = Infinity, volumes, named = volumes } = choice;
  const all = snapshots.filter((snapshot) => snapshotId !== undefined || !isKeptBackup(snapshot));
  const wantsNewest = snapshotId === undefined && untilMs === Infinity;
  const ofOwnLineage = wantsNewest ? ofLineage(volumeOf(view, key), all) : [];
  const id = key === firstKey(choice) ? snapshotId : undefined;
  const fitting = (ofOwnLineage.length > 0 ? ofOwnLineage : all)
    .filter((snapshot) => snapshot.id.startsWith(id ?? ""))
    // Times are shown in whole seconds, and a time that was shown must select its backup.
    .filter(({ atMs }) => atMs - (atMs % SECOND_MS) <= untilMs);
  if (!named.includes(key)) return fitting;

  if (all.length === 0) fail(`the repository has no backup of ${key}`);
  const wanted = id === undefined ? "up to that time" : `with the id ${id}`;
  const advice = `see \`skep backup ls ${key}\``;
  if (fitting.length === 0) fail(`the repository has no backup of ${key} ${wanted}: ${advice}`);
  if (id !== undefined && fitting.length > 1)
    fail(`the repository has several backups of ${key} ${wanted}: ${advice}`);
  return fitting;
}

/** Chooses the backups for a recovery, which no user confirms. @throws FailedPreconditionError */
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
  return group.map(({ key }, index) => ({
    key,
    snapshot:
      lists[index]?.find((snapshot) => areSeparate || snapshot.atMs === atMs) ??
      fail(
        `the volumes ${group.map((volume) => volume.key).join(", ")} have no usable backups of the same time`,
      ),
  }));
}

export function backupWarnings(backups: readonly Backup[]): string[] {
  const failed = backups.filter(({ snapshot }) => snapshot.check === "failed");
  const warnings = failed.map(
    ({ key, snapshot }) => `${describeSnapshot(snapshot)} of ${key} has failed its check`,
  );
  const moments = new Set(backups.map(({ snapshot }) => snapshot.atMs));
  if (moments.size > 1)
    warnings.push(
      `the backups of ${backups.map(({ key }) => key).join(", ")} are not of the same time`,
    );
  return warnings;
}

/** The snapshots of the current copy's lineage. Without such a copy, the lineage of the newest backup counts. */
export function ofLineage(volume: Volume, snapshots: readonly Snapshot[]): readonly Snapshot[] {
  const copy = volume.policy?.distributed ? undefined : currentCopy(volume);
  const own = (copy ?? snapshots.find((snapshot) => !isKeptBackup(snapshot)))?.lineage ?? "";
  return snapshots.filter(({ lineage = "" }) => lineage === own);
}
