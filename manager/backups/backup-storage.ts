/** The port through which operations reach the repository. It decides nothing, and writes no record of a volume. */
import type { NodeId } from "../../shared/model/ids.js";
import type { Archive, Snapshot } from "../../shared/records/backups.js";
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
  /** Where restic runs. */
  readonly nodeId: NodeId;
  readonly signal: AbortSignal;
  /** Reports what the call does now, for users. */
  readonly onStep: (step: string) => void;
}

export type { Download, Upload, Uploaded };

/** Each method throws a ClusterError that names the cause. */
export interface BackupStorage {
  /** Creates or opens the repository that `backup setup` has proposed, and makes it the cluster's. */
  setUp(job: StorageJob): Promise<void>;
  /** All snapshots by key, newest first. */
  list(job: StorageJob): Promise<Snapshots>;
  upload(job: StorageJob, upload: Upload): Promise<Uploaded>;
  /** What the snapshot takes in the repository. */
  storedBytes(job: StorageJob, snapshot: Snapshot): Promise<number>;
  /** Restores the files, or loads the dumps, and syncs the disk. No container mounts the volumes afterwards. */
  download(job: StorageJob, downloads: readonly Download[]): Promise<void>;
  /** Loads a dump in a running task, or makes the files of a share those of the backup. @throws UnchangedError among others */
  overwrite(job: StorageJob, overwrite: Overwrite): Promise<void>;
  /**
   * As `download`, and runs the policies' checks. For the state, it decrypts and reads the snapshot.
   * @returns by key, why a backup has failed its check; it throws if that could not be found out
   */
  verify(job: StorageJob, downloads: readonly Download[]): Promise<ReadonlyMap<string, string>>;
  /** Loads the dump in a copy of the service, which goes on running as a helper of the operation. */
  restoreDump(job: StorageJob, download: Download): Promise<Restored>;
  /** As `restoreDump`, from the archive. */
  restoreArchive(job: StorageJob, restore: ArchiveRestore): Promise<Restored>;
  /** It needs no operation, and leaves nothing to close. @returns undefined if the archive is off */
  readArchive(job: StorageJob, primary: Member): Promise<Archive | undefined>;
  /** Resolves once the archive has all commits so far. */
  flushArchive(job: StorageJob, primary: Member): Promise<void>;
  /** The ids that the rules of `keep` would remove, each lineage by itself. It removes nothing. */
  expired(job: StorageJob, key: string, keep: readonly string[]): Promise<readonly string[]>;
  /** Removes snapshots and their data. It locks the repository, so it fails while an upload runs. */
  forget(job: StorageJob, ids: readonly string[]): Promise<void>;
  /** Ends the processes, locks and helper services of an operation, including those that a former leader began. */
  close(operationId: string, signal: AbortSignal): Promise<void>;
  /** The operations that have something to close. */
  unclosed(): readonly string[];
}
