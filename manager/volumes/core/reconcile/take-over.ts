/** Turns the table of backups of release 0.3.0 into records. */
import { type BackupRecord, CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import type { BackupLog, RepositoryFacts } from "../../../../shared/records/backups.js";
import type { Volume, VolumeCopy } from "../../../../shared/records/volume.js";
import type { EndedOperation } from "../../../../shared/records/volume-operation.js";
import type { StoreView } from "../../../store/core/view.js";
import { keptName } from "../model/copy-names.js";
import { copyOfReport, type Report, reportOf } from "../model/reports.js";
import { emptyVolume } from "../model/volume-state.js";

export function takeOverRepository(record: BackupRecord): RepositoryFacts {
  return { ...(record.settings && { settings: record.settings }), backups: logOf(record) };
}

/** It has the copies that the record names. All others are adopted like those of any volume. */
export function takeOverVolume(view: StoreView, record: BackupRecord): Volume {
  const copies = new Map<string, VolumeCopy>();
  const add = (report: Report | undefined, facts: Partial<VolumeCopy>): void => {
    if (report !== undefined)
      copies.set(`${report.node.id}/${report.name}`, {
        ...copyOfReport(report),
        lineage: "",
        ...facts,
      });
  };
  const { id: name, run, updatedAtMs: replacedAtMs } = record;
  const hasLabel = (report: Report | undefined, restoredAt: string): boolean =>
    report?.restoredMs === (Date.parse(restoredAt) || 0);
  for (const { nodeId, restoredAt } of record.superseded) {
    const report = reportOf(view.node(nodeId), name);
    if (hasLabel(report, restoredAt)) add(report, { replacedAtMs });
  }
  if (run?.restored?.former !== undefined)
    add(reportOf(run.nodeId && view.node(run.nodeId), run.restored.former), { replacedAtMs });
  const volume = emptyVolume(view, name);
  const cleanups = record.epoch === volume.epoch ? record.cleanups : [];
  for (const { name: left, nodeId } of cleanups.filter(({ putBack }) => putBack === undefined)) {
    const isKept = left === name || left.endsWith("-former");
    add(reportOf(view.node(nodeId), left), isKept ? { replacedAtMs } : { role: "scratch" });
  }
  // A restore that did not finish is undone, unless it has not touched the original yet.
  for (const { nodeId, putBack } of cleanups) {
    const [present, former] = [name, putBack?.from ?? ""].map((one) =>
      reportOf(view.node(nodeId), one),
    );
    if (putBack === undefined || former === undefined || hasLabel(present, putBack.restoredAt))
      continue;
    add(present, { replacedAtMs, renameTo: keptName(name, present?.id ?? "") });
    const wasCurrent = !record.superseded.some((one) => one.nodeId === nodeId);
    add(former, wasCurrent ? { role: "current", renameTo: name } : { replacedAtMs });
  }
  return { ...volume, copies: [...copies.values()], backups: logOf(record) };
}

/** The names of the copies that the record's operations have made. */
export function leftoversOf({ cleanups, run }: BackupRecord): readonly string[] {
  return [...cleanups.map(({ name }) => name), run?.restored?.former ?? []].flat();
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
