/**
 * One member of a Raft group as a deterministic state machine without clock, disk or network: ticks
 * and messages go in, and `takeReady` returns the work to do.
 *
 * Contract with the driver:
 * - `messages` can be sent immediately; those of `write` only once it is durable.
 *   They go to other members, and to this one itself.
 * - Writes are made durable in order, and each is reported with `written`.
 * - Entries are applied in order. `applyMembership` is called for each membership change in its
 *   turn, and `applied` once all entries of an `apply` are done.
 */
import { assert } from "../../../shared/errors/assert.js";
import { Candidate } from "./candidate.js";
import { Follower } from "./follower.js";
import { Leader, type Proposal, type ProposalOutcome } from "./leader.js";
import { type ApplyLimits, RaftLog, type StoredLog } from "./log.js";
import type { MemberId } from "./member-id.js";
import { type MemberSettings, MemberState, type TickTiming } from "./member-state.js";
import { applyMembershipChange, type Membership, type MembershipChange } from "./membership.js";
import {
  type Entry,
  type EntryId,
  type HardState,
  isFromLeader,
  isReply,
  type Message,
  totalBytes,
} from "./message.js";
import type { Progress } from "./progress.js";
import {
  type Ready,
  sameHardState,
  type SoftState,
  type Write,
  type WriteReceipt,
} from "./ready.js";
import type { ElectionCall, Role, Transition } from "./role.js";

export interface RaftOptions extends MemberSettings {
  readonly stored: StoredLog & {
    readonly hardState: Pick<HardState, "term" | "vote">;
    /** The membership as of `stored.appliedIndex`. */
    readonly membership: Membership;
  };
  readonly apply: ApplyLimits;
}

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: Role["kind"];
  readonly term: number;
  readonly leader: MemberId | undefined;
  readonly membership: Membership;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The target of the leadership transfer that this leader has in progress. */
  readonly transferee: MemberId | undefined;
  /** The replication progress of each member, if this one leads. */
  readonly progress: ReadonlyMap<MemberId, Progress>;
}

export class RaftNode {
  readonly #state: MemberState;
  #role: Role;
  #lastHardState: HardState;
  #lastSoftState: SoftState;

  constructor(options: RaftOptions) {
    const { stored, apply, ...settings } = options;
    assert(
      settings.electionTicks > settings.heartbeatTicks,
      "electionTicks must be greater than heartbeatTicks",
    );
    const log = new RaftLog(stored, apply);
    const { term, vote } = stored.hardState;
    this.#state = new MemberState(settings, { log, term, vote, membership: stored.membership });
    this.#role = this.#becomeFollower(undefined);
    this.#lastHardState = this.#state.hardState;
    this.#lastSoftState = this.#softState;
  }

  setTickTiming(pace: TickTiming): void {
    this.#state.setTickTiming(pace);
  }

  tick(): void {
    this.#changeRole(this.#role.tick());
  }

  /** Starts an election now. */
  campaign(): void {
    this.#campaign("timeout");
  }

  /** @returns why the message was ignored. */
  step(message: Message): "unknown-member" | undefined {
    const { from } = message;
    if (isReply(message) && !this.#state.isMember(from)) return "unknown-member";
    if (message.kind === "vote-request" || message.kind === "vote-reply") {
      this.#learnCommit(message.committed);
    }
    if (message.term > this.#state.term && message.kind !== "read-request") {
      if (!this.#enterTerm(message)) return undefined;
    } else if (message.term < this.#state.term && message.kind !== "read-request") {
      this.#outdated(message);
      return undefined;
    }
    if (message.kind === "vote-request") this.#vote(message);
    else this.#stepRole(message);
    return undefined;
  }

  /** Only a leader accepts proposals. All of `proposals` are accepted, or none. */
  propose(proposals: readonly Proposal[]): ProposalOutcome {
    if (!(this.#role instanceof Leader)) return { kind: "refused", why: "no-leader" };
    return this.#role.propose(proposals);
  }

  /**
   * Requests a read index. The answer arrives in `Ready.reads`, or never: then retry with another
   * `request`.
   * @returns false if no leader is known.
   */
  read(request: string): boolean {
    const { id, leader } = this.#state;
    if (this.#role instanceof Leader) this.#role.read({ from: id, request });
    else if (leader === undefined) return false;
    else {
      const message = { kind: "read-request", request, from: id, to: leader, term: 0 } as const;
      this.#state.outbox.push(message);
    }
    return true;
  }

  /**
   * Transfers leadership to a voter once it has all entries. No effect unless this member leads.
   */
  transferLeadership(to: MemberId): void {
    if (this.#role instanceof Leader) this.#role.transfer(to);
  }

  /** Drops the known leader, so that this follower grants pre-votes before its election timeout. */
  forgetLeader(): void {
    if (this.#role instanceof Follower) this.#state.leader = undefined;
  }

  reportUnreachable(id: MemberId): void {
    if (this.#role instanceof Leader) this.#role.unreachable(id);
  }

  reportSnapshot(id: MemberId, outcome: "arrived" | "failed"): void {
    if (this.#role instanceof Leader) this.#role.snapshotSent(id, outcome);
  }

  /** @throws MembershipChangeError */
  applyMembership(change: MembershipChange): Membership {
    this.#state.membership = applyMembershipChange(this.#state.membership, change);
    if (this.#role instanceof Leader) this.#changeRole(this.#role.membershipChanged());
    return this.#state.membership;
  }

  /** The barrier entry of the last applied membership change, if this member leads. */
  get changeBarrier(): EntryId | undefined {
    return this.#role instanceof Leader ? this.#role.changeBarrier : undefined;
  }

  written({ term, last, snapshot }: WriteReceipt): void {
    // A write of an older term may be replaced by one that is still in progress.
    if (last !== undefined && term === this.#state.term) this.#state.log.written(last);
    if (snapshot === undefined) return;
    this.#state.log.installed(snapshot.index);
    this.#applied(snapshot.index, []);
  }

  applied(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last !== undefined) this.#applied(last.index, entries);
  }

  /** Drops the entries up to `index`, which must be applied and covered by a snapshot. */
  compact(index: number): void {
    this.#state.log.compact(index);
  }

  /** A received snapshot is not installed yet; its data must not be replaced until then. */
  get awaitsSnapshot(): boolean {
    return this.#state.log.awaitsSnapshot;
  }

  get hasReady(): boolean {
    const { outbox, messagesAfterWrite, reads, log, hardState } = this.#state;
    return (
      outbox.length > 0 ||
      messagesAfterWrite.length > 0 ||
      reads.length > 0 ||
      log.hasNextWrite ||
      log.hasApplicable ||
      !sameHardState(hardState, this.#lastHardState) ||
      this.#changedSoftState !== undefined
    );
  }

  /** Returns the pending work, which the driver must do in the order of the calls. */
  takeReady(): Ready {
    const { outbox: messages, reads, log } = this.#state;
    const role = this.#changedSoftState;
    const apply = log.applicable;
    const write = this.#takeWrite();
    if (role !== undefined) this.#lastSoftState = role;
    this.#state.outbox = [];
    this.#state.reads = [];
    log.applying(apply);
    return { role, reads, messages, write, apply };
  }

  get status(): RaftStatus {
    const { id, term, leader, membership, log } = this.#state;
    const { committedIndex, appliedIndex, lastIndex } = log;
    const role = this.#role;
    const led =
      role instanceof Leader
        ? { transferee: role.transferee, progress: role.replication.members }
        : { transferee: undefined, progress: new Map<MemberId, Progress>() };
    const indexes = { committedIndex, appliedIndex, lastIndex };
    return { id, role: role.kind, term, leader, membership, ...indexes, ...led };
  }

  #takeWrite(): Write | undefined {
    const { log, hardState, messagesAfterWrite, term } = this.#state;
    const { entries, snapshot } = log.nextWrite;
    const changed = !sameHardState(hardState, this.#lastHardState);
    const idle = entries.length === 0 && snapshot === undefined && messagesAfterWrite.length === 0;
    if (idle && !changed) return undefined;
    const before = this.#lastHardState;
    const mustSync =
      entries.length > 0 || before.term !== hardState.term || before.vote !== hardState.vote;
    // Covers the whole log, not only this write: an earlier receipt may be void because its term
    // has ended.
    const last = log.hasUnwritten ? log.last : undefined;
    const receipt =
      last === undefined && snapshot === undefined ? undefined : { term, last, snapshot };
    if (changed) this.#lastHardState = hardState;
    this.#state.messagesAfterWrite = [];
    log.acceptWrite();
    const state = changed ? hardState : undefined;
    return {
      entries,
      hardState: state,
      snapshot,
      mustSync,
      responses: messagesAfterWrite,
      receipt,
    };
  }

  get #softState(): SoftState {
    return { role: this.#role.kind, leader: this.#state.leader };
  }

  get #changedSoftState(): SoftState | undefined {
    const now = this.#softState;
    const { role, leader } = this.#lastSoftState;
    return now.role === role && now.leader === leader ? undefined : now;
  }

  #applied(index: number, entries: readonly Entry[]): void {
    this.#state.log.applied(index, totalBytes(entries));
    if (!(this.#role instanceof Leader)) return;
    this.#role.leaveJointIfDue();
    this.#role.applied(entries);
  }

  /** Handles the term of a message from a later term. @returns whether to process the message. */
  #enterTerm(message: Message): boolean {
    const state = this.#state;
    if (message.kind === "vote-request") {
      const { variant, electionTicks } = state.settings;
      const hasLeader = state.leader !== undefined && state.electionElapsedTicks < electionTicks;
      if (variant.checkQuorum && hasLeader && message.cause !== "transfer") return false;
    }
    // Pre-votes do not raise the term.
    const isPreVoteRequest = message.kind === "vote-request" && message.phase === "pre-vote";
    const isGrantedPreVote =
      message.kind === "vote-reply" && message.phase === "pre-vote" && message.granted;
    if (isPreVoteRequest || isGrantedPreVote) return true;
    state.term = message.term;
    state.vote = undefined;
    this.#role = this.#becomeFollower(isFromLeader(message) ? message.from : undefined);
    return true;
  }

  /** Commits up to an entry that another member knows to be committed, if it is in this log. */
  #learnCommit(committed: EntryId): void {
    const { log } = this.#state;
    if (this.#role.kind === "leader" || !log.has(committed)) return;
    log.commitTo(committed.index);
    // The newly committed entries may change the membership that this campaign counts votes by.
    const isCampaigning = this.#role.kind !== "follower";
    if (isCampaigning && this.#hasUnappliedChange) this.#role = this.#becomeFollower(undefined);
  }

  /** Answers a message of an earlier term if its sender would otherwise be stuck in that term. */
  #outdated(message: Message): void {
    const { variant } = this.#state.settings;
    const safeguards = variant.checkQuorum || variant.preVote;
    if (safeguards && (message.kind === "heartbeat" || message.kind === "append")) {
      this.#state.sendAfterWrite(message.from, { kind: "outdated" });
    } else if (message.kind === "vote-request" && message.phase === "pre-vote") {
      const { committed } = this.#state.log;
      const refusal = { kind: "vote-reply", phase: "pre-vote", granted: false, committed } as const;
      this.#state.sendAfterWrite(message.from, refusal);
    }
  }

  #vote(request: Message & { readonly kind: "vote-request" }): void {
    const state = this.#state;
    const { from, phase, term, last } = request;
    const canVote =
      state.vote === from ||
      (state.vote === undefined && state.leader === undefined) ||
      (phase === "pre-vote" && term > state.term);
    // A candidate with a less up-to-date log may lack committed entries (paper, 5.4.1). Learners
    // vote too: this member may have become a voter without knowing it yet.
    const granted = canVote && state.log.isUpToDate(last);
    const { committed } = state.log;
    const reply = { kind: "vote-reply", phase, granted, committed } as const;
    state.sendAfterWrite(from, reply, granted ? term : state.term);
    if (!granted || phase === "pre-vote") return;
    state.electionElapsedTicks = 0;
    state.vote = from;
  }

  #stepRole(message: Message): void {
    // A message from this term's leader ends the campaign.
    const isCampaigning = this.#role.kind === "candidate" || this.#role.kind === "pre-candidate";
    if (isCampaigning && isFromLeader(message)) this.#role = this.#becomeFollower(message.from);
    this.#changeRole(this.#role.step(message));
  }

  #changeRole(transition: Transition): void {
    switch (transition?.become) {
      case undefined:
        return;
      case "follower":
        this.#role = this.#becomeFollower(transition.leader);
        return;
      case "candidate":
        this.#campaign(transition.call);
        return;
      case "leader":
        this.#becomeLeader();
    }
  }

  #becomeFollower(leader: MemberId | undefined): Follower {
    this.#state.resetElectionTimer();
    this.#state.leader = leader;
    return new Follower(this.#state);
  }

  #campaign(call: ElectionCall): void {
    const state = this.#state;
    if (call !== "pre-vote-won" && !this.#mayCampaign) return;
    const phase = call === "timeout" && state.settings.variant.preVote ? "pre-vote" : "vote";
    state.leader = undefined;
    if (phase === "vote") {
      state.term++;
      state.campaigns++;
      state.vote = state.id;
      state.resetElectionTimer();
    }
    const candidate = new Candidate(state, phase);
    this.#role = candidate;
    candidate.campaign(call === "transfer" ? "transfer" : "timeout");
  }

  /** Committed membership changes must be applied first, because they define the quorum. */
  get #mayCampaign(): boolean {
    return this.#state.isPromotable && this.#role.kind !== "leader" && !this.#hasUnappliedChange;
  }

  get #hasUnappliedChange(): boolean {
    return this.#state.log.unapplied.some(({ kind }) => kind === "membership");
  }

  #becomeLeader(): void {
    assert(this.#role.kind === "candidate", `a ${this.#role.kind} cannot become leader`);
    this.#state.winElection();
    const leader = new Leader(this.#state);
    this.#role = leader;
    leader.replication.appendToAll();
  }
}
