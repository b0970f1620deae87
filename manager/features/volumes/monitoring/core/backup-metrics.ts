/** Backups and kept copies as metrics. Only the leader reports them. */
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { gauge, type Metric, type Sample } from "../../../../../shared/metrics/core/metric.js";
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { BackupLog } from "../../../../../shared/records/backups.js";
import type { LeaderFigures } from "../../../../monitoring/metrics/core/cluster-metrics.js";
import {
  allVolumes,
  backupLogOf,
  type OwnedPolicy,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";
import { lastFailure } from "../../operations/core/backup-log/failures.js";
import { isOverdue, policyInEffect } from "../../operations/core/due-backups/schedule.js";

export function backupMetrics(
  leader: Pick<LeaderFigures, "view"> | undefined,
  wallMs: number,
): readonly Metric[] {
  const view = leader?.view;
  const all = view ? allVolumes(view) : [];
  const volumes = view
    ? backupSources(
        view,
        all.map(({ key }) => key),
      )
    : [];
  const ages: Sample[] = [];
  for (const { labels, log } of volumes)
    if (log.lastGoodMs !== undefined)
      ages.push({ labels, value: (wallMs - log.lastGoodMs) / SECOND_MS });
  return [
    gauge(
      "skep_backup_age_seconds",
      "The age of the last good backup of a volume, or of the cluster's state (`@cluster`).",
      ages,
    ),
    gauge(
      "skep_backup_overdue",
      "Whether a scheduled backup has not succeeded within an hour more than the last one took.",
      volumes.map(({ labels, policy, log }) => ({
        labels,
        value: Number(isOverdue(log, policy, wallMs)),
      })),
    ),
    gauge(
      "skep_backup_verify_failed",
      "Whether the last verification of a backup has failed.",
      volumes.map(({ labels, log }) => ({
        labels,
        value: Number(lastFailure(log, "verify") !== undefined),
      })),
    ),
    gauge(
      "skep_volume_kept_copies",
      "The copies of a volume that are kept until a user removes them.",
      all.map(({ copies, key }) => ({
        labels: { volume: key },
        value: copies.filter(({ role, snapshot }) => role === "kept" && snapshot === undefined)
          .length,
      })),
    ),
  ];
}

interface BackupSource {
  readonly labels: { readonly volume: string };
  readonly policy: OwnedPolicy["policy"];
  readonly log: BackupLog;
}

/** The cluster's state and the volumes, as far as they have a backup policy. */
function backupSources(view: StoreView, volumeKeys: readonly string[]): BackupSource[] {
  const sources: BackupSource[] = [];
  for (const key of [CLUSTER_BACKUP, ...volumeKeys]) {
    const owned = policyInEffect(view, key);
    if (owned === undefined) continue;
    sources.push({ labels: { volume: key }, policy: owned.policy, log: backupLogOf(view, key) });
  }
  return sources;
}
