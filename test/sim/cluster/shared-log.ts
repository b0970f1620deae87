/**
 * A single log shared by all managers, as if replicated instantly; the test chooses the leader.
 * Uncommitted proposals are lost when the leader changes.
 */
import { formatMemberId } from "../../../manager/consensus/membership/core/member-ids.js";
import { startEpoch } from "../../../manager/consensus/membership/start-epoch.js";
import type { Leadership } from "../../../manager/raft/replicated-log.js";
import { createMemoryStore, type MemoryStore } from "../../../manager/store/memory-store.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { NoLeaderError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Consensus, ConsensusMember, ConsensusOptions, ManagerProcess } from "./consensus.js";
import { NORMAL_COMMIT_MS, QUICK_MS } from "./consensus.js";
import { ProcessStore } from "./process-access.js";

/** Poll interval: nothing is committed while the leader is stopped or its disk is slow. */
const POLL_MS = 10;

export class SharedLog implements Consensus {
  leader: string | undefined;
  leaderSinceMs = 0;
  commitMs = NORMAL_COMMIT_MS;
  onViolation: Consensus["onViolation"] = () => undefined;
  readonly #context: ConsensusOptions;
  readonly #memory: MemoryStore;
  readonly #lives = new Map<string, ManagerProcess>();

  constructor(context: ConsensusOptions) {
    this.#context = context;
    const schedule = (commit: () => void): void => this.#scheduleCommit(commit);
    this.#memory = createMemoryStore({ clock: context.clock, schedule });
  }

  get store(): MemoryStore["store"] {
    return this.#memory.store;
  }

  get isQuick(): boolean {
    return this.commitMs <= QUICK_MS;
  }

  member(name: string): ConsensusMember {
    return {
      start: (life) => {
        this.#lives.set(name, life);
        life.onOpened(new ProcessStore(this.store, life.process, () => this.leader === name));
      },
      catchUp: () =>
        this.leader === name
          ? Promise.resolve()
          : Promise.reject(new NoLeaderError("another manager leads")),
      stop: () => {
        this.#lives.delete(name);
        if (this.leader !== name) return;
        this.leader = undefined;
        this.#memory.log.stepDown();
      },
    };
  }

  async bootstrap(startManagers: () => void, write: (tx: Transaction) => void): Promise<void> {
    const { clock, names } = this.#context;
    const written = this.update(write);
    await clock.advance(this.commitMs);
    await written;
    startManagers();
    this.elect(names[0]);
  }

  elect(name: string | undefined): void {
    const { log } = this.#memory;
    const previous = this.leader;
    this.leader = undefined;
    log.stepDown();
    if (previous !== undefined) this.#notify(previous, log.leadership);
    if (name === undefined) return;
    log.lead();
    if (!this.#lives.has(name)) throw new Error("only a running manager can become leader");
    this.leader = name;
    this.leaderSinceMs = this.#context.clock.nowMs();
    this.#notify(name, log.leadership);
  }

  /** Replaces the state by a snapshot, in a new epoch. No manager may run. */
  async restore(chunks: AsyncIterable<Uint8Array>, epoch: number): Promise<void> {
    const { log, store } = this.#memory;
    await store.restore(chunks);
    log.lead();
    const written = startEpoch(store, { member: formatMemberId(epoch, 0), nodeId: "m1" as NodeId });
    log.commit();
    await written;
  }

  setCommitDelay(commitMs: number): void {
    this.commitMs = commitMs;
  }

  update<T>(write: (tx: Transaction) => T): Promise<T> {
    return this.store.update(write);
  }

  #notify(name: string, leadership: Leadership): void {
    const life = this.#lives.get(name);
    life?.process.enter(() => life.leadershipChanged(leadership));
  }

  #scheduleCommit(commit: () => void): void {
    const { clock } = this.#context;
    const proposedMs = clock.nowMs();
    const attempt = (afterMs: number): void => {
      clock.after(afterMs, () => {
        const leader = this.leader === undefined ? undefined : this.#lives.get(this.leader);
        const stopped = leader?.process.state === "stopped";
        if (stopped || clock.nowMs() - proposedMs < this.commitMs) attempt(POLL_MS);
        else commit();
      });
    };
    attempt(Math.min(this.commitMs, POLL_MS));
  }
}
