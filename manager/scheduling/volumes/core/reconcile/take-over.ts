/**
 * Takes over the volumes of release 0.3.0, which had no records of volumes, but a table of backups. This step comes
 * before `reconcileVolumes`, and has no effect once the leader has stored the records and removed the table's rows.
 */
import { type BackupRecord, CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { BackupLog, RepositoryFacts } from "../../../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import type { EndedOperation } from "../../../../../shared/records/volume-operation.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { keptName } from "../model/copy-names.js";
import { copyOfReport, type Report, reportOf } from "../model/reports.js";
import { emptyVolume } from "../model/volume-state.js";
import type { VolumeInput } from "./draft.js";

/** The backups of release 0.3.0 have no lineage. They belong to the copies that exist, so these get none either. */
const NO_LINEAGE = "";

/** Adds the record that the table's row for this name stands for. */
export function takeOverEarlierRelease(
  view: StoreView,
  name: string,
  stored: readonly Volume[],
): Pick<VolumeInput, "lineageOfNewCopies" | "stored"> {
  const row = name === CLUSTER_BACKUP ? undefined : view.backup(name);
  if (row === undefined || stored.some(({ key }) => key === name)) return { stored };
  const volume = {
    ...emptyVolume(view, name),
    copies: copiesOfRow(view, row),
    backups: logOf(row),
  };
  return { stored: [volume, ...stored], lineageOfNewCopies: NO_LINEAGE };
}

export function takeOverRepository(record: BackupRecord): RepositoryFacts {
  return { ...(record.settings && { settings: record.settings }), backups: logOf(record) };
}

/** The names of the copies that the row's operations have made. */
export function leftoversOf({ cleanups, run }: BackupRecord): readonly string[] {
  const names = cleanups.map(({ name }) => name);
  if (run?.restored?.former !== undefined) names.push(run.restored.former);
  return names;
}

/** The copies that the row names and that still exist. All others are new copies to `reconcileVolumes`. */
function copiesOfRow(view: StoreView, row: BackupRecord): VolumeCopy[] {
  const { id: name, run, updatedAtMs: replacedAtMs } = row;
  // A later entry for the same copy replaces the earlier one.
  const copies = new Map<string, VolumeCopy>();
  const add = (report: Report | undefined, facts: Partial<VolumeCopy>): void => {
    if (report === undefined) return;
    const copy = { ...copyOfReport(report), lineage: NO_LINEAGE, ...facts };
    copies.set(`${report.node.id}/${report.name}`, copy);
  };

  // Restores have replaced these copies.
  for (const { nodeId, restoredAt } of row.superseded) {
    const report = reportOf(view.node(nodeId), name);
    if (wasRestoredAt(report, restoredAt)) add(report, { replacedAtMs });
  }
  if (run?.restored?.former !== undefined)
    add(reportOf(run.nodeId && view.node(run.nodeId), run.restored.former), { replacedAtMs });

  // The disks may be ahead of a restored state, so its clean-ups no longer apply.
  const cleanups = row.epoch === epochOf(view) ? row.cleanups : [];

  // Release 0.3.0 was about to remove these copies.
  for (const { name: leftover, nodeId, putBack } of cleanups) {
    if (putBack !== undefined) continue;
    const hadData = leftover === name || leftover.endsWith("-former");
    add(reportOf(view.node(nodeId), leftover), hadData ? { replacedAtMs } : { role: "scratch" });
  }

  // A restore that did not finish is undone, unless it has not touched the original yet.
  for (const { nodeId, putBack } of cleanups) {
    if (putBack === undefined) continue;
    const present = reportOf(view.node(nodeId), name);
    const former = reportOf(view.node(nodeId), putBack.from);
    if (former === undefined || wasRestoredAt(present, putBack.restoredAt)) continue;
    add(present, { replacedAtMs, renameTo: keptName(name, present?.id ?? "") });
    const wasCurrent = !row.superseded.some((superseded) => superseded.nodeId === nodeId);
    add(former, wasCurrent ? { role: "current", renameTo: name } : { replacedAtMs });
  }
  return [...copies.values()];
}

/** @param restoredAt empty for a copy that was never restored */
function wasRestoredAt(report: Report | undefined, restoredAt: string): boolean {
  return report?.restoredMs === (Date.parse(restoredAt) || 0);
}

function logOf(record: BackupRecord): BackupLog {
  const { history, incomplete, lastGoodMs, plan, snapshots } = record;
  const log = {
    snapshots: [...snapshots],
    incomplete: [...incomplete],
    ...(lastGoodMs !== undefined && { lastGoodMs }),
    history: [...interrupted(record), ...history],
  };
  if (plan === undefined) return log;
  const { serviceId: _inPolicy, ...times } = plan;
  return { ...log, plan: times };
}

function interrupted({ id: key, run, updatedAtMs: endedAtMs }: BackupRecord): EndedOperation[] {
  // The backup of the state always contains its own run.
  if (run === undefined || (key === CLUSTER_BACKUP && run.operation === "backup")) return [];
  const { by, id, operation, restored, startedAtMs } = run;
  const message =
    restored === undefined
      ? "an upgrade of Skep has interrupted it: begin it again"
      : `${restored.message}, but Skep was upgraded before the services were seen to run`;
  return [{ id, operation, by, startedAtMs, endedAtMs, result: "failed", message }];
}
