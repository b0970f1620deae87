/** The port through which operations reach the repository. It decides nothing, and writes no record of a volume. */
import type { NodeId } from "../../../../shared/model/ids.js";
import type { Archive, Snapshot } from "../../../../shared/records/backups.js";
import type { Snapshots } from "./core/snapshots.js";
import type {
  ArchiveRestore,
  Download,
  Member,
  Overwrite,
  Restored,
  Upload,
  Uploaded,
} from "./core/transfers.js";

export interface StorageJob {
  /** The calls of one operation follow each other, and share their helper services until `close`. */
  readonly operationId: string;
  /** The node on which restic runs. */
  readonly nodeId: NodeId;
  readonly signal: AbortSignal;
  /** Reports the call's current step to users. */
  readonly onStep: (step: string) => void;
}

export type { Download, Upload, Uploaded };

/** Each method throws a ClusterError that names the cause. */
export interface BackupStorage {
  /** Creates or opens the repository that `backup setup` has proposed, and makes it the cluster's. */
  setUp(job: StorageJob): Promise<void>;
  /**
   * Removes the keys of the nodes, except the present one.
   * @returns the number of keys that are neither the nodes' nor that of the user's password
   */
  removeFormerKeys(job: StorageJob): Promise<number>;
  /** Lists all snapshots by key, newest first. */
  list(job: StorageJob): Promise<Snapshots>;
  upload(job: StorageJob, upload: Upload): Promise<Uploaded>;
  /** The space that the snapshot takes in the repository. */
  storedBytes(job: StorageJob, snapshot: Snapshot): Promise<number>;
  /** Restores the files, or loads the dumps, and syncs the disk. No container mounts the volumes afterwards. */
  download(job: StorageJob, downloads: readonly Download[]): Promise<void>;
  /**
   * Loads a dump in a running task, or replaces the files of a share with the files of the backup.
   * @param cancelled ends the load. Unlike the job's signal, it lets the call wait for the load's exit status.
   * @throws UnchangedError it has failed before it changed any data
   */
  overwrite(job: StorageJob, overwrite: Overwrite, cancelled: AbortSignal): Promise<void>;
  /**
   * Restores as `download` does, and runs the policies' checks. A backup of the state is decrypted and read.
   * @returns by key, why a backup has failed its check
   * @throws ClusterError the check could not be carried out
   */
  verify(job: StorageJob, downloads: readonly Download[]): Promise<ReadonlyMap<string, string>>;
  /** Loads the dump in a copy of the service, which goes on running as a helper of the operation. */
  restoreDump(job: StorageJob, download: Download): Promise<Restored>;
  /** Restores the archive in a copy of the service, which goes on running as after `restoreDump`. */
  restoreArchive(job: StorageJob, restore: ArchiveRestore): Promise<Restored>;
  /**
   * Reads the status of the archive. This call needs no operation, and leaves nothing to close.
   * @returns undefined if the archive is off
   */
  readArchive(job: StorageJob, primary: Member): Promise<Archive | undefined>;
  /** Resolves once the archive has all commits so far. */
  flushArchive(job: StorageJob, primary: Member): Promise<void>;
  /** Lists the snapshots that the rules of `keep` would remove. The rules apply to each lineage separately. */
  expired(job: StorageJob, key: string, keep: readonly string[]): Promise<readonly string[]>;
  /** Removes snapshots and their data. It locks the repository, so it fails while an upload runs. */
  forget(job: StorageJob, ids: readonly string[]): Promise<void>;
  /** Ends the processes, locks and helper services of an operation, including those that a former leader began. */
  close(operationId: string, signal: AbortSignal): Promise<void>;
  /** The ids of the operations that still need a call of `close`. */
  unclosed(): readonly string[];
}
