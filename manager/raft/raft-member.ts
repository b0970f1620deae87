/**
 * This host's member of the Raft group: the pure state machine (`core/node.ts`) with a clock, a
 * disk and a transport. Owns the log and the snapshots of this manager. Assembles the parts, and
 * carries out the work that the state machine returns.
 *
 * Invariants: votes and acknowledgements are sent only once the state that they confirm is durable;
 * each entry is applied once and in order, and its proposal resolves afterwards; every wait has a
 * bound.
 */
import {
  OutcomeUnknownError,
  ProposalDroppedError,
  TryAgainError,
} from "../../shared/errors/cluster-error.js";
import type { Proposal } from "./core/leader.js";
import type { MemberId } from "./core/member-id.js";
import { SAFE_VARIANT } from "./core/member-state.js";
import { type Membership, type MembershipChange, votersOf } from "./core/membership.js";
import type { EntryId, Message, SnapshotId, SnapshotMessage } from "./core/message.js";
import { RaftNode, type RaftStatus } from "./core/node.js";
import type { Ready, Write } from "./core/ready.js";
import { EntryApplier } from "./entry-applier.js";
import { StorageFailedError } from "./files/log-errors.js";
import { LeadershipTracker, transferCandidate } from "./leadership-tracker.js";
import { LockableFiles } from "./lockable-files.js";
import type { AppendRequest } from "./log/log-file.js";
import { LogSpace } from "./log-space.js";
import type { PeerListener } from "./peers.js";
import { PendingReads } from "./pending-reads.js";
import { notLeaderError, ProposalQueue } from "./proposal-queue.js";
import {
  APPLYING_BYTES,
  DEFAULT_LIMITS,
  DEFAULT_TICKS,
  type RaftMemberOptions,
} from "./raft-options.js";
import { ReadyLoop } from "./ready-loop.js";
import { type RecoveredMember, recoverMember } from "./recover-member.js";
import type { Leadership, ProposalReceipt, ReplicatedLog } from "./replicated-log.js";
import { Compactor } from "./snapshots/compactor.js";
import { SnapshotExchange } from "./snapshots/snapshot-exchange.js";
import { WriteQueue } from "./write-queue.js";

export class RaftMember implements ReplicatedLog, PeerListener {
  readonly files: LockableFiles;
  readonly #options: RaftMemberOptions;
  readonly #node: RaftNode;
  readonly #recovered: RecoveredMember;
  readonly #loop: ReadyLoop;
  readonly #proposals = new ProposalQueue();
  readonly #leadership: LeadershipTracker;
  readonly #reads: PendingReads;
  readonly #applier: EntryApplier;
  readonly #writes: WriteQueue;
  readonly #space: LogSpace;
  readonly #compactor: Compactor;
  readonly #exchange: SnapshotExchange;
  #failure: Error | undefined;
  #opening: { readonly resolve: () => void; readonly reject: (error: Error) => void } | undefined;
  #state: "open" | "closing" | "closed" = "open";

  /**
   * A single member is the leader once this resolves.
   * @throws DamagedLogError, StorageFailedError, StorageFullError
   */
  static async open(options: RaftMemberOptions): Promise<RaftMember> {
    const member = new RaftMember(options, await recoverMember(options));
    try {
      await member.#start();
      return member;
    } catch (error) {
      await member.close();
      throw error;
    }
  }

  private constructor(options: RaftMemberOptions, recovered: RecoveredMember) {
    this.#options = options;
    this.#recovered = recovered;
    this.#node = this.#createNode();
    const node = this.#node;
    const proposals = this.#proposals;
    this.#leadership = new LeadershipTracker({ ...options, status: () => node.status, proposals });
    this.#reads = this.#createReads();
    this.#compactor = this.#createCompactor();
    this.#exchange = this.#createExchange();
    this.files = new LockableFiles({
      ...recovered,
      compactor: this.#compactor,
      exchange: this.#exchange,
      appliedIndex: () => node.status.appliedIndex,
    });
    this.#applier = new EntryApplier({
      ...options,
      node,
      leadership: this.#leadership,
      proposals,
      reads: this.#reads,
      compactor: this.#compactor,
    });
    this.#space = new LogSpace(options.dir, (error) => this.#diskFull(error));
    this.#writes = new WriteQueue({
      ...options,
      log: recovered.log,
      install: (snapshot, follows) => this.#install(snapshot, follows),
      onWritten: (write) => this.#written(write),
      onDiskFull: () => this.#space.exhausted(),
      onFailed: (error) => this.#failed(error),
    });
    this.#loop = new ReadyLoop({
      ...options,
      node,
      proposals,
      tickMs: (options.ticks ?? DEFAULT_TICKS).tickMs,
      handle: (ready) => this.#handle(ready),
      onFailed: (error) => this.#failed(error),
    });
  }

  get leadership(): Leadership {
    return this.#leadership.current;
  }

  get status(): RaftStatus {
    return this.#node.status;
  }

  /** The log and the newest snapshot on disk. */
  get storage(): {
    readonly log: { readonly firstIndex: number; readonly bytes: number };
    readonly snapshot?: EntryId;
  } {
    const { log, snapshots } = this.#recovered;
    const { bytes, firstIndex } = log;
    const newest = snapshots.kept.at(-1);
    const snapshot = newest && { index: newest.index, term: newest.term };
    return { log: { firstIndex, bytes }, ...(snapshot && { snapshot }) };
  }

  /** `data` must not be modified until the promise settles. */
  propose(data: Uint8Array): Promise<ProposalReceipt> {
    return this.#propose({ kind: "data", data });
  }

  /**
   * Resolves once the change outlasts any crash: removed members can then be shut down for good. A
   * joint configuration is left automatically afterwards.
   */
  changeMembership(change: MembershipChange): Promise<ProposalReceipt> {
    return this.#propose({ kind: "membership", change });
  }

  readIndex(signal: AbortSignal): Promise<number> {
    return this.#reads.read(signal);
  }

  /** Transfers leadership to `to`. No effect unless this member leads. */
  transferLeadershipTo(to: MemberId): void {
    this.#node.transferLeadership(to);
    this.#loop.wake();
  }

  /** Transfers leadership to the active voter with the longest log. Called before a stop. */
  transferLeadership(): void {
    const candidate = transferCandidate(this.#node.status);
    if (candidate !== undefined) this.transferLeadershipTo(candidate);
  }

  async compact(): Promise<void> {
    await this.#compactor.compact();
  }

  received(message: Message): void {
    if (this.#state !== "open") return;
    if (this.#node.step(message) === "unknown-member") return;
    this.#loop.wake();
  }

  async receivedSnapshot(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (this.#state !== "open") throw new TryAgainError("the log is closed");
    await this.#exchange.receive(message, chunks);
    this.received(message);
  }

  unreachable(id: MemberId): void {
    this.#node.reportUnreachable(id);
    this.#loop.wake();
  }

  /** Completes the writes in progress; the outcome of proposals still pending is unknown. */
  async close(): Promise<void> {
    if (this.#state !== "open") return;
    this.#state = "closing";
    this.#loop.stopTicks();
    this.#leadership.close();
    this.#reads.close();
    this.#proposals.dropWaiting(new ProposalDroppedError("the log is closed"));
    await this.#writes.close();
    this.#loop.end();
    this.#state = "closed";
    this.#proposals.giveUp(new OutcomeUnknownError("the manager stopped"));
    await this.#compactor.stop();
    await this.#recovered.log.close();
  }

  async #start(): Promise<void> {
    const { id } = this.#options;
    const voters = votersOf(this.#node.status.membership);
    this.#loop.start();
    if (voters.length !== 1 || voters[0] !== id) return;
    // The only voter wins its election as soon as its own vote is durable.
    this.#node.campaign();
    await new Promise<void>((resolve, reject) => (this.#opening = { resolve, reject }));
    this.#opening = undefined;
  }

  #propose(proposal: Proposal): Promise<ProposalReceipt> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.reject(refusal);
    this.#loop.wake();
    return this.#proposals.add(proposal);
  }

  #refusal(): Error | undefined {
    if (this.#state !== "open") return new ProposalDroppedError("the log is closed");
    if (this.#failure !== undefined) return this.#failure;
    return this.leadership.kind === "leader" ? this.#space.refusal : notLeaderError();
  }

  #handle({ role, reads, messages, write, apply }: Ready): void {
    if (role !== undefined) this.#leadership.roleChanged();
    const { appliedIndex } = this.#node.status;
    for (const read of reads) this.#reads.answered(read, appliedIndex);
    this.#send(messages);
    if (write !== undefined) this.#writes.push(write);
    if (apply.length > 0) this.#applier.apply(apply);
    if (this.leadership.kind === "leader") this.#opening?.resolve();
  }

  #send(messages: readonly Message[]): void {
    const plain = messages.filter((message) => message.kind !== "snapshot");
    if (plain.length > 0) this.#options.peers.send(plain);
    for (const message of messages) {
      if (message.kind === "snapshot") this.#exchange.send(message);
    }
  }

  #written({ responses, receipt }: Write): void {
    const { id } = this.#options;
    const toOthers = responses.filter(({ to }) => to !== id);
    if (toOthers.length > 0) this.#options.peers.send(toOthers);
    for (const message of responses) if (message.to === id) this.#node.step(message);
    if (receipt !== undefined) this.#node.written(receipt);
    this.#space.available();
    this.#loop.wake();
  }

  async #install(snapshot: SnapshotId, follows: AppendRequest): Promise<void> {
    await this.#exchange.install(snapshot, follows);
    this.#compactor.installed(snapshot.index);
    this.#proposals.skippedTo(snapshot);
  }

  #diskFull(error: TryAgainError): void {
    this.#opening?.reject(error);
    this.#proposals.giveUp(new OutcomeUnknownError(error.message));
    this.transferLeadership();
  }

  /** A storage failure or a bug; the log reports storage failures to `onFatal` itself. */
  #failed(cause: unknown): void {
    const error = cause instanceof Error ? cause : new Error(String(cause));
    this.#failure = error;
    this.#opening?.reject(error);
    this.#proposals.dropWaiting(error);
    this.#proposals.giveUp(error);
    if (!(error instanceof StorageFailedError)) this.#options.onFatal(error);
  }

  #createNode(): RaftNode {
    const { ticks = DEFAULT_TICKS, limits = DEFAULT_LIMITS } = this.#options;
    return new RaftNode({
      ...this.#options,
      electionTicks: ticks.electionTicks,
      heartbeatTicks: ticks.heartbeatTicks,
      variant: SAFE_VARIANT,
      limits,
      latestSnapshot: () => this.#exchange.latest,
      apply: { upTo: "durable", bytes: APPLYING_BYTES },
      stored: this.#recovered.stored,
    });
  }

  #createReads(): PendingReads {
    const { clock, id, random } = this.#options;
    return new PendingReads({
      clock,
      // Unique across members and restarts.
      prefix: `${id}.${random.below(2 ** 32)}`,
      ask: (request) => {
        this.#node.read(request);
        this.#loop.wake();
      },
    });
  }

  #createCompactor(): Compactor {
    const { log, snapshots, snapshot: recovered } = this.#recovered;
    return new Compactor({
      ...this.#options,
      log,
      snapshots,
      snapshotIndex: recovered?.index ?? 0,
      membership: () => this.#membershipOfState(),
      onSnapshot: (snapshot, logIndex) => {
        this.#exchange.taken(snapshot);
        this.#node.compact(logIndex);
      },
    });
  }

  #createExchange(): SnapshotExchange {
    const { log, snapshots, snapshot } = this.#recovered;
    return new SnapshotExchange(snapshot, {
      ...this.#options,
      log,
      snapshots,
      awaitsInstall: () => this.#node.awaitsSnapshot,
      onSent: (to, outcome) => {
        this.#node.reportSnapshot(to, outcome);
        this.#loop.wake();
      },
    });
  }

  /**
   * @throws TryAgainError while a received snapshot is not installed: until then the state is older
   *   than the membership.
   */
  #membershipOfState(): Membership {
    if (!this.#node.awaitsSnapshot) return this.#node.status.membership;
    throw new TryAgainError("a snapshot of another manager is being installed");
  }
}
