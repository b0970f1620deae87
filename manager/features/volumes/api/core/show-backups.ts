/** The backups of volumes and of the cluster's state, as the API shows them. */
import type {
  ArchiveStatus,
  BackupList,
  BackupStatus,
} from "../../../../../shared/docker-api/backups.js";
import {
  CLUSTER_BACKUP,
  isBackupOperation,
  NO_REPOSITORY,
} from "../../../../../shared/model/backup.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { operationNoun } from "../../../../../shared/model/operation-noun.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { Archive, BackupLog } from "../../../../../shared/records/backups.js";
import {
  allVolumes,
  backupLogOf,
  findDistributed,
  findVolume,
  operationOf,
  policyOf,
  repositoryFacts,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { hasOnlyHistory } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import { earlierRunOn } from "../../../../store/earlier-releases/core/backups.js";
import { findRestoredCopy, type RestoredCopy } from "../../backups/core/restored-copy.js";
import { lastFailure } from "../../operations/core/backup-log/failures.js";
import { firstVerificationOf } from "../../operations/core/backup-log/first-verification.js";
import { uncertainContentReason } from "../../operations/core/distributed/content.js";
import {
  isOverdue,
  nextBackupMs,
  policyInEffect,
} from "../../operations/core/due-backups/schedule.js";
import { recoveryOf } from "../../operations/core/replace/recovery-outlook.js";
import { groupOf } from "../../records/core/volume-group.js";
import { showEnded, showRunning, showSnapshot } from "./show-operations.js";

export function showBackups(view: StoreView, atMs: number): BackupList {
  const { keyRotationId, settings } = repositoryFacts(view);
  const keys = [CLUSTER_BACKUP, ...allVolumes(view).map(({ key }) => key)];
  return {
    ...(settings && { Repository: settings.repository, Image: settings.image }),
    ...(keyRotationId !== undefined && { KeyRotationID: keyRotationId }),
    Volumes: keys.filter((key) => isListed(view, key)).map((key) => showStatus(view, key, atMs)),
  };
}

function isListed(view: StoreView, key: string): boolean {
  const { history, snapshots } = backupLogOf(view, key);
  const running = runningOn(view, key);
  const volume = findVolume(view, key);
  if (running === undefined && volume !== undefined && hasOnlyHistory(volume)) return false;
  const operations = running === undefined ? history : [running, ...history];
  return (
    snapshots.length > 0 ||
    operations.some(({ operation }) => isBackupOperation(operation)) ||
    policyOf(view, key) !== undefined
  );
}

function runningOn(view: StoreView, key: string): Parameters<typeof showRunning>[0] | undefined {
  return operationOf(view, key) ?? earlierRunOn(view, key);
}

function showStatus(view: StoreView, key: string, atMs: number): BackupStatus {
  const log = backupLogOf(view, key);
  const { policy, service } = policyInEffect(view, key) ?? {};
  const hasRepository = repositoryFacts(view).settings !== undefined;
  const nextMs = policy && hasRepository ? nextBackupMs(log, policy) : undefined;
  const Overdue = policy !== undefined && isOverdue(log, policy, atMs);
  const recovery =
    hasRepository && policy?.recoverAfterMs !== undefined ? recoveryOf(view, key) : undefined;
  const running = runningOn(view, key);
  const data = running ? undefined : findDistributed(view, key);
  const copy = findRestoredCopy(view, key);
  const uncertainty = data && uncertainContentReason(view, data);
  return {
    Name: key,
    ...(key !== CLUSTER_BACKUP && { Group: groupOf(view, key).map((member) => member.key) }),
    HasPolicy: policy !== undefined,
    ...(service && { ServiceID: service.id, ServiceName: serviceName(service.frame) }),
    ...(policy?.schedule && { Schedule: policy.schedule.expression }),
    ...(nextMs !== undefined && { NextAt: formatTime(nextMs) }),
    ...(log.lastGoodMs !== undefined && { LastGoodAt: formatTime(log.lastGoodMs) }),
    Overdue,
    PolicyVerified: firstVerificationOf(view, key)?.state === "passed",
    Problems: [
      ...(policy && !hasRepository ? [NO_REPOSITORY] : []),
      ...(Overdue ? ["the backup is overdue"] : []),
      ...(uncertainty === undefined ? [] : [uncertainty]),
      ...failuresOf(log).filter(
        (failure) => uncertainty === undefined || !failure.endsWith(uncertainty),
      ),
      ...(log.archive?.problem === undefined ? [] : [`the archive fails: ${log.archive.problem}`]),
      ...(recovery?.kind === "waits" ? [`a recovery cannot begin: ${recovery.reason}`] : []),
    ],
    ...(running && { Running: showRunning(running) }),
    History: log.history.map(showEnded),
    Snapshots: log.snapshots.map(showSnapshot),
    ...(policy?.archive && { CanArchive: true }),
    ...(log.archive && { Archive: showArchive(log.archive) }),
    ...(copy && { RestoredCopy: showCopy(copy) }),
  };
}

function showArchive({ address, problem, spans }: Archive): ArchiveStatus {
  return {
    Address: address,
    Spans: spans.map(({ fromMs, reachedMs, toMs }) => ({
      From: formatTime(fromMs),
      ...(toMs !== undefined && { To: formatTime(toMs) }),
      ...(reachedMs !== undefined && { Reached: formatTime(reachedMs) }),
    })),
    ...(problem !== undefined && { Problem: problem }),
  };
}

function showCopy({ service, source, task }: RestoredCopy): Required<BackupStatus>["RestoredCopy"] {
  return { ServiceName: serviceName(service.frame), Source: source, IsRunning: task !== undefined };
}

function failuresOf(log: BackupLog): string[] {
  const failures: string[] = [];
  for (const operation of ["backup", "verify", "verify-archive", "restore"] as const) {
    const last = lastFailure(log, operation);
    // A failed restore has lost nothing, and matters only until something else has worked.
    const matters = last !== undefined && (operation !== "restore" || last === log.history[0]);
    if (matters) failures.push(`the last ${operationNoun(operation)} failed: ${last.message}`);
  }
  return failures;
}
