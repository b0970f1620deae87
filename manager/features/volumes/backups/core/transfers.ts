/** The requests and results of transfers to and from the repository. */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { DiskPlace } from "../../../../../shared/model/disk-room.js";
import type { ServiceId, TaskId } from "../../../../../shared/model/ids.js";
import type { ArchiveSpan, Snapshot } from "../../../../../shared/records/backups.js";

/** Replicated or shared data, as a task or a node reaches it. `share` is the mount of the service. */
export type LiveData =
  | { readonly content: "dump"; readonly taskId: TaskId }
  | { readonly content: "files"; readonly name: string; readonly share: Mount };

export interface Overwrite {
  readonly key: string;
  readonly snapshot: Snapshot;
  readonly target: LiveData;
  /** The volumes of all members, which a load fills through replication. A share has none. */
  readonly disks: readonly DiskPlace[];
}

export interface Upload {
  /** The key of the volume, or `CLUSTER_BACKUP`. */
  readonly key: string;
  /** A dump is the output of the `dump` command in the volume's policy. The state includes the cluster's images. */
  readonly source:
    | { readonly content: "files"; readonly name: string; readonly share?: Mount }
    | { readonly content: "dump" | "state"; readonly taskId?: TaskId };
  /** Unless this is set, an empty dump or a share without files is a failure. */
  readonly mayBeEmpty?: boolean;
  /** The time of the snapshot, in whole seconds. */
  readonly atMs: number;
  readonly lineage: string;
  /** The rules of `keep` count the backups of operators separately from all others. */
  readonly isByOperator: boolean;
}

export interface Uploaded {
  /** The beginning of the snapshot's id. */
  readonly id: string;
  /** Why the snapshot is no good backup: restic has stored it, but could not read every file. */
  readonly incomplete?: string;
}

export interface Download {
  readonly key: string;
  readonly snapshot: Snapshot;
  /** The name of an empty volume on the job's node. The name is empty if the verification needs no volume. */
  readonly into: string;
}

/** A task of the service that has the policy for the key. */
export interface Member {
  readonly key: string;
  readonly taskId: TaskId;
}

export interface ArchiveRestore {
  readonly key: string;
  readonly span: ArchiveSpan;
  /** Without a time, the restore goes up to the last commit of the span. */
  readonly untilMs: number | undefined;
  /** The span is known to reach that time. Otherwise only a later commit in it shows that. */
  readonly hasAllCommits: boolean;
  /** `keep` gives the copy the name of a restored copy, and `check` runs the policy's check in it. */
  readonly purpose: "check" | "keep";
}

/** A helper of the operation that runs on restored data. */
export interface Restored {
  readonly serviceId: ServiceId;
  /** A remark of the restore for users, which may be empty. */
  readonly note: string;
}
