/**
 * Restores the state machine at startup up to the known commit index: from the newest intact
 * snapshot, then from the log.
 */
import type { Logger } from "../../shared/ports/logger.js";
import type { Entry } from "./core/message.js";
import { DamagedLogError } from "./files/log-errors.js";
import type { LogFile } from "./log/log-file.js";
import { type StateMachine, toCommitted } from "./replicated-log.js";
import type { SnapshotFile } from "./snapshots/core/snapshot-format.js";
import type { SnapshotStore } from "./snapshots/snapshot-store.js";

/** Bytes read and applied at a time. */
const REPLAY_BYTES = 1024 * 1024;

export interface RestoreOptions {
  readonly folder: string;
  readonly log: LogFile;
  readonly snapshots: SnapshotStore;
  readonly stateMachine: StateMachine;
  readonly logger: Logger;
  /** The last entry to apply. */
  readonly upTo: number;
  /** Called after the state machine has applied `entries`. */
  readonly onApplied?: (entries: readonly Entry[]) => void;
}

/**
 * @returns the snapshot that was used.
 * @throws DamagedLogError if no intact snapshot reaches the start of the log.
 */
export async function restoreState(options: RestoreOptions): Promise<SnapshotFile | undefined> {
  const { folder, log, snapshots, stateMachine, upTo, onApplied } = options;
  const newest = snapshots.kept.at(-1);
  if (newest !== undefined && newest.index > log.lastIndex) {
    const expected = `a log up to entry ${newest.index}, the newest snapshot's index`;
    throw new DamagedLogError({ file: folder, offset: 0, expected });
  }
  const snapshot = await newestIntact(options);
  if (snapshot !== undefined) await stateMachine.restore(snapshots.read(snapshot));
  for (let next = (snapshot?.index ?? 0) + 1; next <= upTo;) {
    const entries = await log.read(next, upTo + 1, REPLAY_BYTES);
    stateMachine.apply(entries.map(toCommitted));
    onApplied?.(entries);
    next += entries.length;
  }
  return snapshot;
}

async function newestIntact(options: RestoreOptions): Promise<SnapshotFile | undefined> {
  const { log, snapshots, logger } = options;
  const damaged: SnapshotFile[] = [];
  let damage: DamagedLogError | undefined;
  let intact: SnapshotFile | undefined;
  for (const id of snapshots.kept.toReversed()) {
    if (id.index < log.firstIndex - 1) break;
    const found = await damageOf(snapshots, id);
    if (found === undefined) {
      intact = id;
      break;
    }
    logger.error({ error: found, index: id.index }, "a snapshot is damaged");
    damaged.push(id);
    damage ??= found;
  }
  if (intact === undefined && log.firstIndex > 1) {
    const expected = `a snapshot of entry ${log.firstIndex - 1} or later, where the log begins`;
    throw damage ?? new DamagedLogError({ file: options.folder, offset: 0, expected });
  }
  for (const id of damaged) await snapshots.quarantine(id);
  return intact;
}

async function damageOf(
  snapshots: SnapshotStore,
  id: SnapshotFile,
): Promise<DamagedLogError | undefined> {
  try {
    await snapshots.verify(id);
    return undefined;
  } catch (error) {
    if (error instanceof DamagedLogError) return error;
    throw error;
  }
}
