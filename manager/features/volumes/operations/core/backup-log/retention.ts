/** Removes old backups. That locks the repository, so the last backup to finish does it for all. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import { CLUSTER_BACKUP, isKeptBackup } from "../../../../../../shared/model/backup.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type {
  DistributedBackup,
  LocalBackup,
  VolumeOperation,
} from "../../../../../../shared/records/volume-operation.js";
import { firstStep } from "../../../../../leader/operations/core/step.js";
import {
  allOperations,
  allVolumes,
  backupLogOf,
  operationOf,
  policyOf,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { hasMoment } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { attempt, change, changeOnce, type Run, type Step } from "../step.js";
import { afterBackup } from "./first-verification.js";
import { inPresentEpoch } from "./listing.js";
import { lastVerified, withSnapshots } from "./log-limits.js";
import { newestMoment, ofLineage } from "./moments.js";

const STEP = "removing old backups";

/** @param stored the volumes of which this operation has stored a backup */
export function claimPruning(
  { operation, view }: Run<DistributedBackup | LocalBackup>,
  stored: readonly string[],
): Step {
  const others = allOperations(view).filter(({ id }) => id !== operation.id);
  const isLast = !others.some(isUploading);
  const waiting = [CLUSTER_BACKUP, ...allVolumes(view).map(({ key }) => key)].filter(
    (key) => backupLogOf(view, key).needsPruning && operationOf(view, key) === undefined,
  );
  return change({
    operation: { ...operation, pruning: isLast ? [...stored, ...waiting] : [] },
    logs: stored.map((key) => [key, { ...afterBackup(view, operation, key), needsPruning: true }]),
  });
}

function isUploading(operation: VolumeOperation): boolean {
  const isPruning = operation.operation === "backup" && operation.pruning !== undefined;
  return hasMoment(operation) && !isPruning;
}

/** A failure ends the pruning, and not the backup. */
export function prune(run: Run, keys: readonly string[]): Step | undefined {
  const { nodeId, results, view } = run;
  if (pruningProblem(run) !== undefined) return undefined;
  return firstStep(keys, (key) => {
    if (results.has(`pruned ${key}`)) return undefined;
    const { needsPruning: _, ...log } = backupLogOf(view, key);
    const { keep = [] } = policyOf(view, key)?.policy ?? {};
    const forget = (name: string, ids: readonly string[]): Step | undefined =>
      ids.length === 0
        ? undefined
        : attempt(run, `prune ${name} ${key}`, { kind: "forget", nodeId, ids }, STEP);
    const { expired = [] } = results.get(`prune by rules ${key}`) ?? {};
    const ids = removable(run, key, expired);
    const left = log.snapshots.filter(({ id }) => !ids.includes(id));
    const isForgetting =
      results.has(`prune expired ${key}`) || run.present?.name === `prune expired ${key}`;
    // An operation that has begun since may be reading one of these backups.
    if (!isForgetting && (operationOf(view, key) ?? run.operation).id !== run.operation.id)
      return changeOnce(run, `pruned ${key}`, () => ({}));
    return (
      // Incomplete backups would take the places of good ones.
      forget("incomplete", log.incomplete) ??
      (keep.length === 0
        ? undefined
        : attempt(run, `prune by rules ${key}`, { kind: "expired", nodeId, key, keep }, STEP)) ??
      forget("expired", ids) ??
      changeOnce(run, `pruned ${key}`, () => ({
        logs: [[key, withSnapshots({ ...log, incomplete: [] }, left)]],
      }))
    );
  });
}

export function pruningProblem({ results }: Run): string | undefined {
  for (const [name, { error }] of results)
    if (name.startsWith("prune ") && error !== undefined) return error.message;
  return undefined;
}

/**
 * The expired backups that may be removed. The moment of each last verified backup of the group stays,
 * and so does the newest moment that a recovery could use.
 */
function removable(run: Run, key: string, expired: readonly string[]): readonly string[] {
  const { view } = run;
  const { snapshots } = backupLogOf(view, key);
  const group = groupOf(view, key).filter((volume) => policyOf(view, volume.key));
  const usable = group.map((volume) =>
    ofLineage(volume, volume.backups.snapshots).filter(({ check }) => check !== "failed"),
  );
  const verified = [snapshots, ...group.map(({ backups }) => backups.snapshots)].flatMap(
    lastVerified,
  );
  const moments = new Set([
    newestMoment(usable.filter(({ length }) => length > 0)),
    ...[...verified, ...possiblyVerified(run, key)].map(({ atMs }) => atMs),
  ]);
  const kept = new Set(
    snapshots
      .filter((snapshot) => moments.has(snapshot.atMs) || isKeptBackup(snapshot))
      .map(({ id }) => id),
  );
  return expired.filter((id) => !kept.has(id));
}

/** After a restore of the state, any of these may be the last verified backup, until a later one has passed. */
function possiblyVerified(run: Run, key: string): readonly Snapshot[] {
  const { snapshots } = backupLogOf(run.view, key);
  const { check, verify } = policyOf(run.view, key)?.policy ?? {};
  const known = lastVerified(snapshots)[0];
  if ((check ?? verify ?? known) === undefined) return [];
  const { checksLostMs = 0 } = inPresentEpoch(run);
  return snapshots.filter(
    ({ atMs }) => atMs > (known?.atMs ?? 0) && atMs + SECOND_MS <= checksLostMs,
  );
}
