/**
 * The log and the snapshots of a member as files that autolock locks. Their keys are locked in one
 * step. What was written before, in the clear or with an earlier key, is then replaced by a new
 * snapshot and a new segment of the log. Every step can be repeated after a crash.
 */
import { TryAgainError } from "../../shared/errors/cluster-error.js";
import type { DiskEncryption } from "./encryption/disk-encryption.js";
import type { LogFile } from "./log/log-file.js";
import type { Compactor } from "./snapshots/compactor.js";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.js";
import type { SnapshotStore } from "./snapshots/snapshot-store.js";

export interface LockableFilesOptions {
  readonly encryption: DiskEncryption;
  readonly log: LogFile;
  readonly snapshots: SnapshotStore;
  readonly compactor: Compactor;
  readonly exchange: SnapshotExchange;
  readonly appliedIndex: () => number;
}

export class LockableFiles {
  readonly #options: LockableFilesOptions;
  /** Last entry that may be in a segment with an earlier key; undefined before a segment was begun. */
  #outdatedIndex: number | undefined;

  constructor(options: LockableFilesOptions) {
    this.#options = options;
  }

  /** @param unlockKey undefined: whether the files are not locked. */
  isLockedWith(unlockKey: string | undefined): Promise<boolean> {
    return this.#options.encryption.keys.isLockedWith(unlockKey);
  }

  /**
   * Durable once resolved: from then on the files can only be opened with this key, or without any if
   * it is undefined.
   */
  async setUnlockKey(unlockKey: string | undefined): Promise<void> {
    const { encryption } = this.#options;
    await encryption.keys.setUnlockKey(unlockKey);
    if (unlockKey !== undefined) encryption.require();
    this.#outdatedIndex = undefined;
  }

  /**
   * Replaces everything that is not encrypted with the newest key.
   * @throws TryAgainError while entries are not applied yet, or a snapshot is being sent or received
   */
  async replaceOutdated(): Promise<void> {
    const { appliedIndex, compactor, encryption, exchange, log, snapshots } = this.#options;
    if (!(await log.isCurrent()) || !(await snapshots.areCurrent())) {
      const index = (this.#outdatedIndex ??= await log.beginSegment());
      if (appliedIndex() < index) throw new TryAgainError(`entry ${index} is not applied yet`);
      if (snapshots.isBeingRead) throw new TryAgainError("a snapshot is being sent");
      await exchange.withoutTransfers(() => compactor.replaceAll(index));
      this.#outdatedIndex = undefined;
    }
    await encryption.keys.forgetEarlier();
  }
}
