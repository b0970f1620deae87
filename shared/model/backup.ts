/**
 * The names and settings of backups. `BackupRecord` is what release 0.3.0 stores, and is only read:
 * `shared/records/` has what takes its place.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { NodeId, ServiceId } from "./ids.js";

/** Takes the place of a volume's name for the state of the cluster. No volume can have this name. */
export const CLUSTER_BACKUP = "@cluster";

/** Begins the lineage of a backup of content that a restore has overwritten. */
export const KEPT_LINEAGE = "kept-";

/** Begins the lineages of the backups that this operation takes of the data that it overwrites. */
export function keptLineageOf(operationId: string): string {
  return `${KEPT_LINEAGE}${operationId}-at-`;
}

/** Such a backup takes the place of a kept copy. It is alone in its lineage, so no other displaces it. */
export function isKeptBackup({ lineage = "" }: { readonly lineage?: string }): boolean {
  return lineage.startsWith(KEPT_LINEAGE);
}

/** Whether the engine accepts this name for a volume. */
export function isVolumeName(name: string): boolean {
  return /^[a-z\d][\w.-]{0,254}$/i.test(name);
}

/** The releases that read this format of the state also know backups. */
export const BACKUPS_FORMAT = 8;

export const NO_REPOSITORY =
  "no repository for backups is set up: run `skep backup setup --password-file FILE REPOSITORY`";

export const DEFAULT_RESTIC_IMAGE = "restic/restic:0.18.1";

/** The label of the services that the leader creates for an operation. Its value is a volume's key. */
export const BACKUP_HELPER_LABEL = "skep.backup";
/** The id of a helper's operation. The helpers of 0.3.0 lack it. */
export const HELPER_OPERATION_LABEL = "skep.volume-operation";

/** Marks the helper that a restore leaves running beside the live service. Its value says what was restored. */
export const RESTORED_COPY_LABEL = "skep.restored-copy";

/** The releases that read this format of the state also know archives and restored copies. */
export const ARCHIVES_FORMAT = 10;

export const DEFAULT_ARCHIVE_DAYS = 14;

export function isRestoredCopy(frame: Pick<ServiceFrame, "Labels"> | undefined): boolean {
  return frame?.Labels?.[RESTORED_COPY_LABEL] !== undefined;
}

/** A helper of a running operation ends by itself, so it may stay on a drained node. A restored copy does not end. */
export function outlastsDrain(frame: Pick<ServiceFrame, "Labels"> | undefined): boolean {
  return isBackupHelper(frame) && !isRestoredCopy(frame);
}

export function isBackupHelper(frame: Pick<ServiceFrame, "Labels"> | undefined): boolean {
  return frame?.Labels?.[BACKUP_HELPER_LABEL] !== undefined;
}

export interface BackupRecord {
  /** The name of the volume, or `CLUSTER_BACKUP`. */
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The cluster's epoch. What was under way in an earlier one may have ended since. */
  readonly epoch: number;
  /** When the newest good backup began. */
  readonly lastGoodMs?: number;
  /** The copies that a restore has replaced, for as long as their nodes have them. No task starts on one. */
  readonly superseded: readonly SupersededCopy[];
  /**
   * Only the cluster's record has settings, once a repository is set up. The credentials are in a
   * secret.
   */
  readonly settings?: RepositorySettings;
  /** Absent while nothing asks for backups. */
  readonly plan?: BackupPlan;
  readonly run?: BackupRun;
  /** Newest first. */
  readonly history: readonly EndedRun[];
  /** Stored before the changes that they undo, and carried out in order when no operation runs. */
  readonly cleanups: readonly Cleanup[];
  /** The newest good backups in the repository when it was last read, newest first. */
  readonly snapshots: readonly BackupSnapshot[];
  /** Snapshots that restic stored although it could not read every file. They are yet to be removed. */
  readonly incomplete: readonly string[];
}

export interface RepositorySettings {
  /** The repository's address, in restic's notation. */
  readonly repository: string;
  /** An image that has `restic` and `sh` in its `PATH`. */
  readonly image: string;
  /** The schedule for the backups of the cluster's state, written as in a volume's policy. */
  readonly schedule: string;
  readonly timezone?: string;
  readonly keep: string;
}

export interface BackupPlan {
  /** The service whose labels have the policy; absent for the cluster. */
  readonly serviceId?: ServiceId;
  /** The hash of the schedules. A change of them begins a new plan, so that it starts no operation. */
  readonly schedules: string;
  readonly sinceMs: number;
  /** The next scheduled operation of each kind is the first after this time. */
  readonly backupAfterMs: number;
  readonly verifyAfterMs: number;
}

/** `set-up` and `list` concern the whole repository, and belong to the record of the cluster. */
export type BackupOperation = "backup" | "restore" | "verify" | "set-up" | "list";

export function isBackupOperation(operation: string): boolean {
  return operation !== "move" && operation !== "revert";
}

export interface BackupRequest {
  readonly id: string;
  readonly operation: BackupOperation;
  /** `recovery`: a restore that the policy began, because the volume's node is lost. */
  readonly by: "user" | "schedule" | "recovery";
  readonly startedAtMs: number;
  /** A backup that an operator began. Such backups are counted apart, so they displace no scheduled backup. */
  readonly isByOperator?: true;
  /** Where a restore puts the volume. */
  readonly nodeId?: NodeId;
  /** The beginning of the id of the snapshot to read. */
  readonly snapshotId?: string;
  /** The newest snapshot up to this time is read. */
  readonly untilMs?: number;
}

export interface BackupRun extends BackupRequest {
  /** The number of leaders that have begun it. */
  readonly attempts: number;
  /** What it does now, for users. */
  readonly step: string;
  /** The services that use the volume are stopped. That ends with the run, and with its leader. */
  readonly stops?: true;
  /** Set once a restore has replaced the volume, and only waits for its services. */
  readonly restored?: {
    readonly message: string;
    /** The volume with the former content. */
    readonly former?: string;
    /** Tasks with a later version use the restored volume. */
    readonly sequence: number;
  };
}

export interface EndedRun extends Pick<BackupRequest, "by" | "id" | "operation" | "startedAtMs"> {
  readonly endedAtMs: number;
  readonly result: "completed" | "failed";
  readonly message: string;
}

export interface SupersededCopy {
  readonly nodeId: NodeId;
  /** The time of the copy's own restore, or empty. It tells the copy from a later one on that node. */
  readonly restoredAt: string;
}

/** A volume to remove. */
export interface Cleanup {
  readonly nodeId: NodeId;
  readonly name: string;
  /** The volume whose content then takes its place, with the labels that the removed one had. */
  readonly putBack?: { readonly from: string; readonly slot: string; readonly restoredAt: string };
  /** The services would start on this volume, so they stay stopped until the cleanup is done. */
  readonly stops?: true;
}

export interface BackupSnapshot {
  readonly id: string;
  readonly atMs: number;
  readonly content: "files" | "dump" | "state";
  readonly bytes: number;
}
