/** Bounds what a record remembers, because it is written whole, and a group's records in one command. */
import { isKeptBackup, keptLineageOf } from "../../../../../../shared/model/backup.js";
import type { BackupLog, Snapshot } from "../../../../../../shared/records/backups.js";

/** One command holds so many records of the full size. */
export const VOLUMES_PER_COMMAND = 20;
/** A record lists this many snapshots. Older ones can still be restored. */
const SNAPSHOTS_MAX = 100;
/** The schedule counts its three tries in the history. */
const HISTORY = { min: 3, max: 20 };
const MESSAGE_LENGTH = { min: 200, max: 1_000 };

/** @param records how many records are written together. The records of a large group remember less. */
export function bounded(log: BackupLog, records: number): BackupLog {
  const share = Math.min(1, VOLUMES_PER_COMMAND / records);
  const limit = ({ max, min }: typeof HISTORY): number => Math.max(min, share * max);
  const history = log.history
    // The last result of a weekly verification outlasts the hourly backups.
    .filter(
      (entry, index, all) =>
        index < limit(HISTORY) ||
        all.find(({ operation }) => operation === entry.operation) === entry,
    )
    .map((entry) => ({ ...entry, message: entry.message.slice(0, limit(MESSAGE_LENGTH)) }));
  return {
    ...log,
    history,
    snapshots: withSnapshots(log, log.snapshots, share * SNAPSHOTS_MAX).snapshots,
  };
}

/** Only the record has the results of checks, so some of the older snapshots stay in it. */
export function withSnapshots(
  { lastGoodMs: _, ...log }: BackupLog,
  all: readonly Snapshot[],
  limit = SNAPSHOTS_MAX,
): BackupLog {
  const needed = new Set([...newestByLineage(all), ...lastVerified(all)]);
  const snapshots = all
    .filter(
      (snapshot, index) => index < limit || needed.has(snapshot) || snapshot.check === "failed",
    )
    .slice(0, 2 * SNAPSHOTS_MAX);
  const last = newestBackup(snapshots);
  return { ...log, snapshots, ...(last && { lastGoodMs: last.atMs }) };
}

/** Whether a restore has taken the snapshot of content that it has then left as it was. */
export function isNeedless({ history }: BackupLog, { lineage = "" }: Snapshot): boolean {
  return history.some(
    ({ changedNothing, id }) => changedNothing && lineage.startsWith(keptLineageOf(id)),
  );
}

/** Marks the needless snapshots as incomplete, so that the next pruning removes them from the repository. */
export function withoutNeedless(log: BackupLog): BackupLog {
  const ids = log.snapshots.filter((snapshot) => isNeedless(log, snapshot)).map(({ id }) => id);
  if (ids.length === 0) return log;
  const snapshots = log.snapshots.filter(({ id }) => !ids.includes(id));
  return { ...log, snapshots, incomplete: [...log.incomplete, ...ids], needsPruning: true };
}

export function newestBackup(snapshots: readonly Snapshot[]): Snapshot | undefined {
  return snapshots.find((snapshot) => !isKeptBackup(snapshot));
}

/** The last verified snapshot of each lineage, which retention keeps. */
export function lastVerified(snapshots: readonly Snapshot[]): readonly Snapshot[] {
  return newestByLineage(
    snapshots.filter(({ check, mayExpire }) => check === "passed" && !mayExpire),
  );
}

function newestByLineage(snapshots: readonly Snapshot[]): readonly Snapshot[] {
  return [
    ...new Map(
      snapshots.toReversed().map((snapshot) => [snapshot.lineage ?? "", snapshot]),
    ).values(),
  ];
}
