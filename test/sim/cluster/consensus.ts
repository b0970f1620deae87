/**
 * Interface between a simulated cluster and the consensus of its managers. There are two
 * implementations: one shared log, and real Raft.
 */
import type { Leadership } from "../../../manager/raft/replicated-log.js";
import type { StoreAccess, Transaction } from "../../../manager/store/store-access.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import type { PowerCut } from "../simulated-disk.js";
import type { Network } from "./network.js";
import type { ProcessClock } from "./process-clock.js";

/** One run of a manager's process. */
export interface ManagerProcess {
  readonly process: ProcessClock;
  readonly random: Random;
  /** Called when the state has been recovered and the manager can serve requests. */
  onOpened(store: StoreAccess): void;
  leadershipChanged(leadership: Leadership): void;
}

/** A manager's part in consensus, including its disk: it outlives the process. */
export interface ConsensusMember {
  start(life: ManagerProcess): void;
  /** @param cut undefined if only the process died, not its host */
  stop(cut: PowerCut | undefined): void;
  /** A linearizable read of the running process. */
  catchUp(): Promise<void>;
}

export interface Consensus {
  /** The committed state, independent of any manager. */
  readonly store: Pick<StoreAccess, "committed" | "stateHash" | "watch">;
  /** The manager whose proposals can be committed, if any. */
  readonly leader: string | undefined;
  /** Start of its leadership. */
  readonly leaderSinceMs: number;
  /** Time from a decision to its commit, for the latest or current entry. */
  readonly commitMs: number;
  /** Whether the leader is free of delays. */
  readonly isQuick: boolean;
  /** Called when a manager violates an invariant. */
  onViolation: (property: string, detail: string) => void;
  member(name: string): ConsensusMember;
  /** Starts the managers and waits until `write` is committed. */
  bootstrap(startManagers: () => void, write: (tx: Transaction) => void): Promise<void>;
  /** Requests a change of leader; undefined: no leader, if possible. */
  elect(name: string | undefined): void;
  /** Sets the disk latency of the leader. */
  setCommitDelay(commitMs: number): void;
  /** A user's request to the leader. */
  update<T>(write: (tx: Transaction) => T): Promise<T>;
}

/** What an implementation is built on. */
export interface ConsensusOptions {
  readonly names: readonly string[];
  readonly clock: Clock & { advance(ms: number): Promise<void> };
  readonly random: Random;
  readonly network: Network;
  readonly onFailed: (error: unknown) => void;
}

/** Commit time on a healthy disk. */
export const NORMAL_COMMIT_MS = 2;
/** Slower commits and writes count as a fault. */
export const QUICK_MS = 100;
