/** Chooses the backup from which a cluster is restored. */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Snapshot } from "../../../shared/records/backups.js";

export interface StateChoice {
  /** The beginning of its id. */
  readonly snapshotId?: string | undefined;
  readonly untilMs?: number | undefined;
}

/** @param states newest first @throws FailedPreconditionError */
export function chooseState(
  states: readonly Snapshot[],
  { snapshotId, untilMs = Infinity }: StateChoice,
): Snapshot {
  if (states.length === 0)
    throw new FailedPreconditionError("the repository has no backup of a cluster's state");
  // Times are shown in whole seconds, and one that was shown must select its backup.
  const [newest, other] = states.filter(
    ({ atMs, id }) => id.startsWith(snapshotId ?? "") && atMs - (atMs % 1_000) <= untilMs,
  );
  if (newest !== undefined && (snapshotId === undefined || other === undefined)) return newest;
  const which = snapshotId === undefined ? "up to that time" : `with the id ${snapshotId}`;
  throw new FailedPreconditionError(
    `the repository has ${newest ? "several backups" : "no backup"} of the state ${which}: --list shows all`,
  );
}
