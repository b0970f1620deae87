/** Computes a manager's state from its disk by replaying the log on a copy. */
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { LogFile } from "../../manager/raft/log/log-file.js";
import { nodeDisk } from "../../manager/raft/node-disk.js";
import type { StateMachine } from "../../manager/raft/replicated-log.js";
import { restoreState } from "../../manager/raft/restore-state.js";
import { SnapshotStore } from "../../manager/raft/snapshots/snapshot-store.js";
import { ENCRYPTION_POLICY } from "../../manager/store/encryption-policy.js";
import { Store } from "../../manager/store/store.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { testLogger } from "../setup/bug-watch.js";
import { encryptionOf } from "../sim/disk-encryption.js";

/** Response of `GET /skep/v1/state`. */
export interface StateMark {
  readonly sequence: number;
  readonly stateHash: string;
}

export interface ReplayedState {
  /** State hashes by sequence number, from the snapshot on. */
  readonly hashes: ReadonlyMap<number, string>;
  readonly last: StateMark;
}

/** @param dataDir of a stopped daemon. */
export async function replayState(dataDir: string): Promise<ReplayedState> {
  const copy = await mkdtemp(join(tmpdir(), "skep-replay-"));
  try {
    await cp(join(dataDir, "manager"), copy, { recursive: true });
    return await replay(copy);
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

async function replay(folder: string): Promise<ReplayedState> {
  const encryption = encryptionOf(nodeDisk, { dir: folder, policy: ENCRYPTION_POLICY });
  const options = { disk: nodeDisk, encryption, logger: testLogger };
  const snapshots = await SnapshotStore.open({ ...options, folder: `${folder}/snapshots` });
  const onFatal = (error: Error): never => {
    throw error;
  };
  const log = await LogFile.open({ ...options, folder: `${folder}/log`, onFatal });
  const { stateMachine, hashes, last } = recordingStore();
  try {
    await restoreState({
      upTo: log.lastIndex,
      folder,
      log,
      snapshots,
      stateMachine,
      logger: testLogger,
    });
    return { hashes, last: last() };
  } finally {
    await log.close();
  }
}

/** A store that records its hash after every entry. */
function recordingStore(): {
  readonly stateMachine: StateMachine;
  readonly hashes: ReadonlyMap<number, string>;
  readonly last: () => StateMark;
} {
  const store = new Store({ clock: systemClock, logger: testLogger });
  const hashes = new Map<number, string>();
  const last = (): StateMark => ({
    sequence: store.committed.sequence,
    stateHash: store.stateHash(),
  });
  const record = (): void => {
    const { sequence, stateHash } = last();
    hashes.set(sequence, stateHash);
  };
  const stateMachine: StateMachine = {
    apply: (entries) => {
      for (const entry of entries) {
        store.apply([entry]);
        record();
      }
    },
    restore: async (chunks) => {
      await store.restore(chunks);
      record();
    },
    snapshot: () => store.snapshot(),
    leadershipChanged: () => undefined,
  };
  return { stateMachine, hashes, last };
}
