/** What goes to the repository, and what comes from it. */
import type { Snapshot } from "../../../shared/records/backups.js";

export interface Upload {
  /** The key of the volume, or `CLUSTER_BACKUP`. */
  readonly key: string;
  /** A dump is that of the volume's policy. The state includes the cluster's images. */
  readonly source:
    | { readonly content: "files"; readonly name: string }
    | { readonly content: "dump" | "state" };
  /** The time of the snapshot, in whole seconds. */
  readonly atMs: number;
  readonly lineage: string;
  /** Such backups displace only each other. */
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
  /** The name of an empty volume on the job's node. */
  readonly into: string;
}
