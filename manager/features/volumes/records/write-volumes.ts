/** Stores the records of volumes, of directories and of the repository. Nothing is written if nothing has changed. */
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { RepositoryFacts } from "../../../../shared/records/backups.js";
import type { DirectoriesFacts } from "../../../../shared/records/directories.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";

const REMOVABLE_FACTS = {
  policy: undefined,
  content: undefined,
  memberOf: undefined,
  downSinceMs: undefined,
  standby: undefined,
  unusedSnapshots: undefined,
  snapshotsToDrop: undefined,
};

/** @throws FailedPreconditionError a manager is too old for records */
export function putVolume(tx: Transaction, { key, ...facts }: Volume): void {
  const before = findRecord(tx.view, "volume", key);
  if (before === undefined) createRecord(tx, { kind: "volume", key, facts });
  else updateRecord(tx, before, { ...REMOVABLE_FACTS, ...facts });
  removeTakenOver(tx, key);
}

export function removeVolume(tx: Transaction, key: string): void {
  removeRecord(tx, "volume", key);
  removeTakenOver(tx, key);
}

/** @throws FailedPreconditionError a manager is too old for records */
export function putRepository(tx: Transaction, facts: RepositoryFacts): void {
  const before = findRecord(tx.view, "repository", CLUSTER_BACKUP);
  if (before === undefined) createRecord(tx, { kind: "repository", key: CLUSTER_BACKUP, facts });
  else updateRecord(tx, before, { settings: undefined, ...facts });
  removeTakenOver(tx, CLUSTER_BACKUP);
}

export function putDirectories(tx: Transaction, slot: string, facts: DirectoriesFacts): void {
  const before = findRecord(tx.view, "directories", slot);
  if (before === undefined) createRecord(tx, { kind: "directories", key: slot, facts });
  else
    updateRecord(tx, before, { chosenNodeId: undefined, conflictingNodeId: undefined, ...facts });
}

function removeTakenOver(tx: Transaction, key: string): void {
  if (tx.view.backup(key) !== undefined) tx.apply({ kind: "remove-backup", backupId: key });
}
