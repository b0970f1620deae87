/** The bodies of `/skep/v1/backups…` and `/skep/v1/backup-repository`. Times are RFC 3339. */
import { type Static, Type } from "@sinclair/typebox";

import type { FileRotateResponse } from "./file-rotation.js";

const text = Type.Optional(Type.String({ maxLength: 65_536 }));

/** What is left out keeps its present value; an empty text returns to the default. */
export const RepositoryRequest = Type.Object({
  Repository: text,
  Password: text,
  /** `NAME=VALUE` */
  Env: Type.Optional(Type.Array(Type.String({ maxLength: 8_192 }), { maxItems: 64 })),
  SSHKey: text,
  KnownHosts: text,
  CACerts: text,
  Image: text,
  Schedule: text,
  TimeZone: text,
  Keep: text,
});
export type RepositoryRequest = Static<typeof RepositoryRequest>;

/** Turns an archive on, or replaces all of its settings. */
export const ArchiveRequest = Type.Composite([
  Type.Pick(RepositoryRequest, [
    "Repository",
    "Password",
    "Env",
    "SSHKey",
    "KnownHosts",
    "CACerts",
  ]),
  Type.Object({ KeepDays: Type.Optional(Type.Integer({ minimum: 1, maximum: 36_500 })) }),
]);
export type ArchiveRequest = Static<typeof ArchiveRequest>;

export interface ArchiveStatus {
  readonly Address: string;
  /** The times that can be restored, oldest first. */
  readonly Spans: readonly {
    readonly From: string;
    /** Absent while the span gets new commits. */
    readonly To?: string;
    /** The span has all commits up to this time. Absent if `To` is certain, and with the recipe of release 0.5.0. */
    readonly Reached?: string;
  }[];
  /** Why new commits do not reach the archive, or why its upkeep fails. */
  readonly Problem?: string;
}

export interface BackupList {
  /** Absent until a repository is set up. */
  readonly Repository?: string;
  readonly Image?: string;
  /** The id of the last operation that has removed the former keys of the nodes. */
  readonly KeyRotationID?: string;
  /** The state of the cluster is the entry with the name `@cluster`. */
  readonly Volumes: readonly BackupStatus[];
}

export interface BackupStatus {
  /** The key of the volume. */
  readonly Name: string;
  /** The keys of the volumes that are used together, including its own. */
  readonly Group?: readonly string[];
  /** Without a policy, earlier backups can be restored, and no new ones are taken. */
  readonly HasPolicy: boolean;
  readonly ServiceID?: string;
  readonly ServiceName?: string;
  readonly Schedule?: string;
  readonly NextAt?: string;
  readonly LastGoodAt?: string;
  readonly Overdue: boolean;
  /** Whether a backup that was taken with the present policy has been restored. Release 0.4.0 does not say. */
  readonly PolicyVerified?: boolean;
  /** What needs the user's attention. */
  readonly Problems: readonly string[];
  readonly Running?: RunningOperation;
  /** Newest first, as are the snapshots. */
  readonly History: readonly EndedOperationStatus[];
  readonly Snapshots: readonly ShownSnapshot[];
  /** The policy has an archive command, so `skep backup archive` can turn the archive on. */
  readonly CanArchive?: true;
  /** Absent while archiving is off. */
  readonly Archive?: ArchiveStatus;
  /** The service that a restore has left beside the live one. */
  readonly RestoredCopy?: {
    readonly ServiceName: string;
    readonly Source: string;
    readonly IsRunning: boolean;
  };
}

interface OperationStart {
  readonly ID: string;
  readonly Operation:
    | "backup"
    | "restore"
    | "verify"
    | "move"
    | "revert"
    | "set-up"
    | "list"
    | "restore-beside"
    | "verify-archive";
  readonly By: "user" | "schedule" | "recovery" | "standby";
  readonly StartedAt: string;
}

export interface RunningOperation extends OperationStart {
  readonly Step: string;
  /** The keys of its volumes. */
  readonly Volumes?: readonly string[];
  /** Where it runs, or puts the volumes. */
  readonly NodeID?: string;
  readonly Progress?: { readonly Bytes: number; readonly TotalBytes: number };
}

/** Only an operation that has ended has a `Result`. */
export type OperationStatus = EndedOperationStatus | RunningOperation;

export interface EndedOperationStatus extends OperationStart {
  readonly EndedAt: string;
  readonly Result: "completed" | "failed";
  readonly Message: string;
  /** The verification that began by itself when this backup ended. It vanishes if it makes way for another operation. */
  readonly VerificationID?: string;
}

export interface ShownSnapshot {
  readonly ID: string;
  readonly Time: string;
  readonly Content: "files" | "dump" | "state";
  readonly Bytes: number;
  /** The result of its last verification. */
  readonly Check?: "passed" | "failed";
  /** This snapshot has the content that a restore has overwritten. */
  readonly Kept?: true;
}

/** What an operation would do if it began now. */
export type OperationPreview = Required<Omit<BegunOperation, "ID">>;

/** The answer to a request that begins an operation. */
export interface BegunOperation {
  /** Empty if the volumes of a move are on its node already. */
  readonly ID: string;
  /** The keys of all volumes that it concerns. */
  readonly Volumes?: readonly string[];
  readonly Warnings?: readonly string[];
}

export interface BackupRoutes {
  "GET /skep/v1/volume-operations/:id": { response: OperationStatus };
  "GET /skep/v1/backups": { response: BackupList };
  "POST /skep/v1/backups/:id/run": { response: BegunOperation };
  "GET /skep/v1/backups/:id/restore/plan": { response: OperationPreview };
  "POST /skep/v1/backups/:id/restore": { response: BegunOperation };
  "POST /skep/v1/backups/:id/verify": { response: BegunOperation };
  "POST /skep/v1/backups/:id/restore-beside": { response: BegunOperation };
  "POST /skep/v1/backups/:id/replace": { response: BegunOperation };
  "POST /skep/v1/backups/:id/verify-archive": { response: BegunOperation };
  "POST /skep/v1/backups/:id/archive": {
    body: ArchiveRequest;
    response: FileRotateResponse & { readonly Address: string };
  };
  "DELETE /skep/v1/backups/:id/archive": { response: FileRotateResponse };
  "POST /skep/v1/backups/:id/cancel": { response: undefined };
  "POST /skep/v1/backup-repository": { body: RepositoryRequest; response: BegunOperation };
  "POST /skep/v1/backup-repository/refresh": { response: BegunOperation };
  "POST /skep/v1/backup-repository/rotate-key": { response: BegunOperation };
  "DELETE /skep/v1/backup-repository": { response: undefined };
}
