/** Wraps the Raft log and its disk, to record how long commits and syncs take. */
import type { Histogram } from "prom-client";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Disk, DiskFile } from "../raft/disk.js";
import type { ReplicatedLog } from "../raft/replicated-log.js";

/** Measures how long a change takes from its proposal until it is committed and applied. */
export function measureCommits(
  log: ReplicatedLog,
  commits: Histogram,
  clock: Clock,
): ReplicatedLog {
  return {
    get leadership() {
      return log.leadership;
    },
    propose: (data) => {
      const startMs = clock.nowMs();
      const receipt = log.propose(data);
      // A dropped proposal was never committed. Its caller handles the error.
      receipt.then(
        () => commits.observe((clock.nowMs() - startMs) / SECOND_MS),
        () => undefined,
      );
      return receipt;
    },
    readIndex: (signal) => log.readIndex(signal),
    compact: () => log.compact(),
    close: () => log.close(),
  };
}

export interface MeasuredDiskOptions {
  /**
   * Only the syncs of files in this folder are recorded. A snapshot's sync takes longer the larger
   * the state is.
   */
  readonly folder: string;
  readonly syncs: Histogram;
  readonly clock: Clock;
}

/** Measures how long the disk takes to store what is written to the Raft log. */
export function measureSyncs(disk: Disk, options: MeasuredDiskOptions): Disk {
  return {
    makeFolder: (folder) => disk.makeFolder(folder),
    list: (folder) => disk.list(folder),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncFolder: (folder) => disk.syncFolder(folder),
    freeBytes: (folder) => disk.freeBytes(folder),
    open: async (path, mode) => {
      const file = await disk.open(path, mode);
      return path.startsWith(`${options.folder}/`) ? measured(file, options) : file;
    },
  };
}

function measured(file: DiskFile, { clock, syncs }: MeasuredDiskOptions): DiskFile {
  return {
    size: () => file.size(),
    read: (position, length) => file.read(position, length),
    write: (position, bytes) => file.write(position, bytes),
    truncate: (size) => file.truncate(size),
    sync: async () => {
      const startMs = clock.nowMs();
      await file.sync();
      syncs.observe((clock.nowMs() - startMs) / SECOND_MS);
    },
    close: () => file.close(),
  };
}
