/**
 * Prepares the folder of a manager for a cluster with this single manager: from the remains of a
 * cluster that lost its quorum (force new cluster), or from a backup. The folder must not be in
 * use.
 */
import { Readable } from "node:stream";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { nodeDisk } from "../raft/node-disk.js";
import type { RaftMember } from "../raft/raft-member.js";
import { type LogFolder, resetLog, restoreWholeLog } from "../raft/reset-log.js";
import { decodeSnapshot, encodeSnapshot } from "../raft/snapshots/snapshot-stream.js";
import { backupNeedsKey } from "../store/core/needs-key.js";
import { ENCRYPTION_POLICY } from "../store/encryption-policy.js";
import { Store } from "../store/store.js";
import { writeMemberFile } from "./membership/member-file.js";
import { nextEpochMemberId } from "./membership/start-epoch.js";

export interface Backup {
  readonly content: Readable;
  /** A backup with secrets must not reach a disk unencrypted. */
  readonly hasSecrets: boolean;
}

export interface FolderOptions {
  readonly dataDir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  /** The key that locks the folder, if autolock is on. */
  readonly unlockKey?: string | undefined;
}

/** @throws DamagedLogError, FailedPreconditionError if there is no state. */
export async function forceNewCluster(options: FolderOptions): Promise<void> {
  const store = new Store(options);
  await restoreWholeLog(folderOf(options), store);
  if (store.committed.cluster() === undefined) {
    throw new FailedPreconditionError(
      "this manager has no state from which a cluster could be restored",
    );
  }
  await resetToState(store, options);
}

/** @throws DamagedBackupError, UnimplementedError if a later release wrote the backup. */
export async function readBackup(
  bytes: AsyncIterable<Uint8Array>,
  { clock, logger }: Pick<FolderOptions, "clock" | "logger">,
): Promise<Store> {
  const store = new Store({ clock, logger });
  await store.restore(decodeSnapshot(bytes));
  if (store.committed.cluster() === undefined) {
    throw new FailedPreconditionError("the backup contains no cluster");
  }
  return store;
}

/** @param store the result of `readBackup`. */
export async function resetToState(store: Store, options: FolderOptions): Promise<void> {
  const member = nextEpochMemberId(store.committed);
  await resetLog(folderOf(options), store, member);
  await writeMemberFile(options.dataDir, { memberId: member, others: [] });
}

/** A backup of the current state. */
export function createBackup(store: Store, log: Pick<RaftMember, "status">): Backup {
  const { membership } = log.status;
  const content = Readable.from(encodeSnapshot({ ...store.snapshot(), membership }));
  return { content, hasSecrets: backupNeedsKey(store.committed, store.stateFormat) };
}

function folderOf({ dataDir, logger, random, unlockKey }: FolderOptions): LogFolder {
  return { disk: nodeDisk, dir: dataDir, logger, random, unlockKey, policy: ENCRYPTION_POLICY };
}
