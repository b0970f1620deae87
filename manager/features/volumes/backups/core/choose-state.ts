/** Chooses the backup from which a cluster is restored. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import type { Snapshot } from "../../../../../shared/records/backups.js";

export interface StateChoice {
  /** The beginning of the backup's id. */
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
  // Times are shown in whole seconds, and a time that was shown must select its backup.
  const matches = states.filter(
    ({ atMs, id }) => id.startsWith(snapshotId ?? "") && atMs - (atMs % SECOND_MS) <= untilMs,
  );
  const [newest] = matches;
  const isAmbiguous = snapshotId !== undefined && matches.length > 1;
  if (newest !== undefined && !isAmbiguous) return newest;
  const which = snapshotId === undefined ? "up to that time" : `with the id ${snapshotId}`;
  throw new FailedPreconditionError(
    `the repository has ${isAmbiguous ? "several backups" : "no backup"} of the state ${which}: --list shows all`,
  );
}
