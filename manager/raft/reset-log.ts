/**
 * Resets a log to a given state with a single member (force new cluster): after the loss of the
 * majority, or to restore a backup. The folder must not be in use. The former log is discarded, and
 * its other members are not recognised, because this member gets a new id.
 */
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { MemberId } from "./core/member-id.js";
import { NO_MEMBERS } from "./core/membership.js";
import type { Disk } from "./disk.js";
import { DiskEncryption, type EncryptionPolicy } from "./encryption/disk-encryption.js";
import type { StorageFailedError } from "./files/log-errors.js";
import { LogFile } from "./log/log-file.js";
import { finishInstall } from "./recover-member.js";
import type { StateMachine } from "./replicated-log.js";
import { restoreState } from "./restore-state.js";
import { SnapshotStore } from "./snapshots/snapshot-store.js";

export interface LogFolder {
  readonly disk: Disk;
  readonly dir: string;
  readonly logger: Logger;
  readonly random: Random;
  readonly policy: EncryptionPolicy;
  /** The key of autolock, as in `RaftMemberOptions`. */
  readonly unlockKey?: string | undefined;
}

/**
 * Restores the state machine up to the last entry of the log, committed or not: the lost majority
 * may have acknowledged any of them.
 * @throws DamagedLogError, StorageFailedError
 */
export async function restoreWholeLog(
  folder: LogFolder,
  stateMachine: StateMachine,
): Promise<void> {
  await withLog(folder, async (log, snapshots) => {
    await finishInstall(log, snapshots);
    await restoreState({
      folder: logFolder(folder),
      log,
      snapshots,
      stateMachine,
      logger: folder.logger,
      upTo: log.lastIndex,
    });
  });
}

/** Durable once resolved. @throws StorageFailedError, StorageFullError */
export async function resetLog(
  folder: LogFolder,
  stateMachine: Pick<StateMachine, "snapshot">,
  member: MemberId,
): Promise<void> {
  await withLog(folder, async (log, snapshots) => {
    const state = stateMachine.snapshot();
    // Beyond every index and term that the former members used.
    const index = Math.max(log.lastIndex, state.index) + 1;
    const term = Math.max(log.hardState.term, state.term) + 1;
    const membership = { ...NO_MEMBERS, voters: [member] };
    await snapshots.receive({ index, term, membership, chunks: state.chunks });
    await snapshots.install({ index, term });
    const hardState = { term, vote: undefined, commit: index };
    await log.append({ reset: { index, term }, hardState });
  });
}

async function withLog(
  folder: LogFolder,
  act: (log: LogFile, snapshots: SnapshotStore) => Promise<void>,
): Promise<void> {
  const { dir, disk, logger } = folder;
  const failures: StorageFailedError[] = [];
  const place = { disk, encryption: new DiskEncryption(folder), logger };
  const snapshots = await SnapshotStore.open({ ...place, folder: `${dir}/snapshots` });
  const log = await LogFile.open({
    ...place,
    folder: logFolder(folder),
    onFatal: (error) => failures.push(error),
  });
  try {
    await act(log, snapshots);
  } finally {
    await log.close();
  }
  const [failure] = failures;
  if (failure !== undefined) throw failure;
}

function logFolder({ dir }: LogFolder): string {
  return `${dir}/log`;
}
