/** Stores what the planner has decided. */
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { VolumeOperation } from "../../../../shared/records/volume-operation.js";
import { lostTaskChanges } from "../../../orchestration/orchestrator/core/evictions.js";
import {
  allOperations,
  repositoryFacts,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { isAutomatic } from "../../../scheduling/volumes/core/model/operation-kinds.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { keepAsRestoredCopy } from "../backups/core/restored-copy.js";
import { readRepository, removeRepository } from "../backups/repository.js";
import { putRepository, putVolume } from "../records/write-volumes.js";
import { bounded } from "./core/backup-log/log-limits.js";
import { volumeOf } from "./core/copies.js";
import type { Writes } from "./core/step.js";

export function write(tx: Transaction, writes: Writes): void {
  const { displaced = [], ended, evictions = [], logs = [], volumes = [] } = writes;
  const { operation, repository, restoredCopy } = writes;
  if (repository !== undefined) putRepository(tx, repository);
  for (const volume of volumes)
    putVolume(tx, { ...volume, backups: bounded(volume.backups, volumes.length) });
  for (const [key, log] of logs) {
    const backups = bounded(log, logs.length);
    if (key === CLUSTER_BACKUP) putRepository(tx, { ...repositoryFacts(tx.view), backups });
    else putVolume(tx, { ...volumeOf(tx.view, key), backups });
  }
  for (const { id } of displaced) removeRecord(tx, "volume-operation", id);
  if (operation !== undefined) putOperation(tx, operation);
  for (const { successorId, taskId } of evictions)
    for (const change of lostTaskChanges(tx.view, taskId, successorId, tx.atMs)) tx.apply(change);
  if (restoredCopy !== undefined) tx.apply(keepAsRestoredCopy(tx.view, restoredCopy));
  if (ended !== undefined) removeRecord(tx, "volume-operation", ended.id);
  if (ended?.operation === "set-up") removeRepository(tx, "next");
  if (ended?.volumes.includes(CLUSTER_BACKUP)) showSettings(tx);
}

/** Copies the settings from the repository's secret to its record, which all users can read. */
export function showSettings(tx: Transaction): void {
  const { settings } = readRepository(tx.view, "repository") ?? {};
  if (settings !== undefined) putRepository(tx, { ...repositoryFacts(tx.view), settings });
}

/** A new operation takes the place of the automatic verifications of its volumes. */
function putOperation(tx: Transaction, facts: VolumeOperation): void {
  const before = findRecord(tx.view, "volume-operation", facts.id);
  if (before === undefined) {
    for (const other of allOperations(tx.view))
      if (isAutomatic(other) && other.volumes.some((key) => facts.volumes.includes(key)))
        removeRecord(tx, "volume-operation", other.id);
    createRecord(tx, { kind: "volume-operation", key: facts.id, facts });
    return;
  }
  const cleared = Object.fromEntries(Object.keys(before.facts).map((name) => [name, undefined]));
  const progress = before.facts.step === facts.step ? facts.progress : undefined;
  updateRecord(tx, before, { ...cleared, ...facts, progress });
}
