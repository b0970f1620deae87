/** Reads the repository, which is the truth: the state may be older than it, or the repository another one. */
import { CLUSTER_BACKUP, isVolumeName } from "../../../../../../shared/model/backup.js";
import { canonicalText } from "../../../../../../shared/model/stable-hash.js";
import type {
  BackupLog,
  RepositoryFacts,
  Snapshot,
} from "../../../../../../shared/records/backups.js";
import type { Listing, SetUp } from "../../../../../../shared/records/volume-operation.js";
import {
  allVolumes,
  backupLogOf,
  operationOf,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { hasMoment } from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { epochOf } from "../../../../../store/core/epoch.js";
import type { StoreView } from "../../../../../store/core/view.js";
import type { Snapshots, StoredSnapshot } from "../../../backups/core/snapshots.js";
import {
  change,
  changeOnce,
  perform,
  type Run,
  type Step,
  type VolumePlanningInput,
} from "../step.js";
import { end } from "./ending.js";
import { isNeedless, VOLUMES_PER_COMMAND, withSnapshots } from "./log-limits.js";
import type { SnapshotsOf } from "./moments.js";

/** Write access to the repository must not be enough to fill the cluster's state. */
const VOLUMES_MAX = 1_000;
const INCOMPLETE_MAX = 100;

export function planSetUp(run: Run<SetUp>): Step {
  return perform(run, "set-up", { kind: "set-up", nodeId: run.nodeId }) ?? planListing(run);
}

export function planListing(run: Run<Listing | SetUp>): Step {
  const { view } = run;
  const step = listRepository(run, "list");
  if (step !== undefined) return step;
  const listing = listingOf(run, "list");
  const found = [...listing.keys()].filter(isVolumeKey).slice(0, VOLUMES_MAX);
  const keys = new Set([...allVolumes(view).map(({ key }) => key), ...found]);
  const logs: [key: string, log: BackupLog][] = [];
  for (const key of keys) {
    if (mayHaveNewerBackup(run, key)) continue;
    const log = backupLogOf(view, key);
    const listed = withListing(log, listing.get(key));
    if (canonicalText(listed) !== canonicalText(log)) logs.push([key, listed]);
  }
  if (logs.length > 0) return change({ logs: logs.slice(0, VOLUMES_PER_COMMAND) });
  const count = [...listing.values()].flat().length;
  const repository = { ...inPresentEpoch(run), knownEpoch: epochOf(view) };
  const message = `the repository ${repository.settings?.repository ?? ""} has ${count} backup${count === 1 ? "" : "s"}`;
  return { ...end(run, "completed", message), repository };
}

/** A backup that ran during the listing may have stored a snapshot that the listing lacks. */
function mayHaveNewerBackup({ atMs, operation: listing, view }: Run, key: string): boolean {
  if (hasMoment(operationOf(view, key))) return true;
  return backupLogOf(view, key).history.some(
    ({ endedAtMs, operation, result }) =>
      operation === "backup" &&
      result === "completed" &&
      endedAtMs > listing.startedAtMs &&
      endedAtMs <= atMs,
  );
}

/** Whether schedules and recoveries wait for the repository to be read. A failure ends the wait. */
export function awaitsListing(view: StoreView): boolean {
  const { by, operation } = operationOf(view, CLUSTER_BACKUP) ?? {};
  return (
    repositoryFacts(view).listedEpoch !== epochOf(view) ||
    (operation === "list" && by === "schedule")
  );
}

export function inPresentEpoch({ atMs, view }: VolumePlanningInput): RepositoryFacts {
  const facts = repositoryFacts(view);
  const listedEpoch = epochOf(view);
  return facts.listedEpoch === listedEpoch ? facts : { ...facts, listedEpoch, checksLostMs: atMs };
}

/** Lists the snapshots, and records those of the operation's volumes. */
export function listRepository(run: Run, name: string): Step | undefined {
  return (
    perform(run, name, { kind: "list", nodeId: run.nodeId }) ??
    changeOnce(run, `record ${name}`, () => ({
      logs: run.operation.volumes.map((key) => [
        key,
        withListing(backupLogOf(run.view, key), listingOf(run, name).get(key)),
      ]),
    }))
  );
}

/** All that `listRepository` has found, including what the records have no room for. */
export function listedSnapshots(run: Run, name: string): SnapshotsOf {
  return (key) => goodSnapshots(backupLogOf(run.view, key), listingOf(run, name).get(key) ?? []);
}

export function withListing(log: BackupLog, stored: readonly StoredSnapshot[] = []): BackupLog {
  const known = log.incomplete.filter((prefix) => stored.some(({ id }) => id.startsWith(prefix)));
  const marked = stored
    .filter((snapshot) => isUnwanted(log, snapshot) && !isRejected(log, snapshot))
    // A mark is newer than the snapshot that it names, and must not be removed before it.
    .toReversed()
    .slice(0, Math.max(0, INCOMPLETE_MAX - known.length));
  const incomplete = [...known, ...marked.map(({ id }) => id)];
  return withSnapshots({ ...log, incomplete }, goodSnapshots(log, stored));
}

export function isVolumeKey(key: string): boolean {
  const parts = key.split("@");
  return parts.length <= 2 && parts.every(isVolumeName);
}

function listingOf({ results }: Run, name: string): Snapshots {
  return results.get(name)?.listing ?? new Map();
}

function isUnwanted(log: BackupLog, snapshot: StoredSnapshot): boolean {
  return snapshot.isIncomplete === true || isNeedless(log, snapshot);
}

function isRejected({ incomplete }: BackupLog, { id }: Snapshot): boolean {
  return incomplete.some((start) => id.startsWith(start));
}

function goodSnapshots(log: BackupLog, stored: readonly StoredSnapshot[]): readonly Snapshot[] {
  const recorded = new Map(log.snapshots.map((snapshot) => [snapshot.id, snapshot]));
  return stored
    .filter((snapshot) => !isUnwanted(log, snapshot) && !isRejected(log, snapshot))
    .map((snapshot) => {
      const { check, mayExpire } = recorded.get(snapshot.id) ?? {};
      return { ...snapshot, ...(check && { check }), ...(mayExpire && { mayExpire }) };
    });
}
