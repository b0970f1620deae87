/**
 * The leader role, for one term: appends and replicates proposals, advances the commit index,
 * answers read index requests, and transfers leadership.
 */
import { assertNever } from "../../../shared/errors/assert.js";
import type { MemberId } from "./member-id.js";
import type { MemberState } from "./member-state.js";
import { isJoint, type MembershipChange, votersOf } from "./membership.js";
import {
  type AppendAccepted,
  type AppendRejected,
  type Entry,
  type EntryId,
  type Message,
  payloadBytes,
} from "./message.js";
import type { Progress } from "./progress.js";
import { type ReadRequest, ReadRequests } from "./read-requests.js";
import { Replication } from "./replication.js";
import type { Role, Transition } from "./role.js";

/** An entry that has no term and index yet. */
export type Proposal =
  | { readonly kind: "data"; readonly data: Uint8Array }
  | { readonly kind: "membership"; readonly change: MembershipChange };

/** Why a proposal was rejected; no part of it will ever be committed. */
export type Refusal =
  | "no-leader"
  /** A leadership transfer is in progress. */
  | "transferring"
  /** The limit of uncommitted bytes is reached. */
  | "too-much"
  /** An earlier membership change is not applied yet. */
  | "change-pending"
  /** The joint configuration must be left first. */
  | "joint"
  | "not-joint";

/** `index` is the index of the first entry. All entries have the same `term`. */
export type ProposalOutcome =
  | { readonly kind: "appended"; readonly term: number; readonly index: number }
  | { readonly kind: "refused"; readonly why: Refusal };

export class Leader implements Role {
  readonly kind = "leader";
  readonly replication: Replication;
  readonly #state: MemberState;
  readonly #reads = new ReadRequests();
  #heartbeatElapsedTicks = 0;
  #transferee: MemberId | undefined;
  /** No unapplied membership change lies beyond this index. */
  #changeIndex: number;
  #uncommittedBytes = 0;
  /** Index of the barrier entry after the last membership change; 0 for none. */
  #barrierIndex = 0;

  constructor(state: MemberState) {
    this.#state = state;
    this.replication = new Replication(state);
    this.#changeIndex = state.log.lastIndex;
    // Once this entry is committed, it commits everything that earlier terms left (paper, 5.4.2).
    this.#append([{ kind: "data", data: new Uint8Array() }]);
  }

  /** Undefined before the first membership change of this term. */
  get changeBarrier(): EntryId | undefined {
    if (this.#barrierIndex === 0) return undefined;
    return { term: this.#state.term, index: this.#barrierIndex };
  }

  get transferee(): MemberId | undefined {
    return this.#transferee;
  }

  tick(): Transition {
    const { settings } = this.#state;
    this.#heartbeatElapsedTicks++;
    this.#state.electionElapsedTicks++;
    if (this.#state.electionElapsedTicks >= settings.electionTicks) {
      this.#state.electionElapsedTicks = 0;
      const isIsolated = settings.variant.checkQuorum && !this.replication.isQuorumActive();
      if (isIsolated) return { become: "follower", leader: undefined };
      // The transfer took longer than an election timeout: it is aborted.
      this.#transferee = undefined;
    }
    if (this.#heartbeatElapsedTicks >= settings.heartbeatTicks) {
      this.#heartbeatElapsedTicks = 0;
      this.replication.heartbeatToAll(this.#reads.newest);
    }
    return undefined;
  }

  step(message: Message): Transition {
    if (message.kind === "read-request") {
      this.read({ from: message.from, request: message.request });
      return undefined;
    }
    const progress = this.replication.of(message.from);
    if (progress === undefined) return undefined;
    switch (message.kind) {
      case "append-accepted":
        progress.recentActive = true;
        this.#accepted(message.from, progress, message);
        return this.#stepDownIfRemoved();
      case "append-rejected":
        progress.recentActive = true;
        this.#rejected(message.from, progress, message);
        return undefined;
      case "heartbeat-reply":
        progress.recentActive = true;
        this.#heartbeatReplied(message.from, progress, message.read);
        return undefined;
      default:
        return undefined;
    }
  }

  propose(proposals: readonly Proposal[]): ProposalOutcome {
    const { log, term } = this.#state;
    if (!this.#isVoter) return { kind: "refused", why: "no-leader" };
    if (this.#transferee !== undefined) return { kind: "refused", why: "transferring" };
    const index = log.lastIndex + 1;
    const why = this.#refusal(proposals) ?? this.#append(proposals);
    if (why !== undefined) return { kind: "refused", why };
    this.replication.appendToAll();
    return { kind: "appended", term, index };
  }

  read(read: ReadRequest): void {
    const { log, term } = this.#state;
    // Until this term's first entry is committed, an earlier leader may have committed more than
    // this one knows.
    if (log.term(log.committedIndex) !== term) this.#reads.postpone(read);
    else this.#confirm(read);
  }

  transfer(to: MemberId): void {
    const progress = this.replication.of(to);
    if (progress === undefined || progress.learner || this.#transferee === to) return;
    this.#transferee = undefined;
    if (to === this.#state.id) return;
    // The transfer may take one election timeout.
    this.#state.electionElapsedTicks = 0;
    this.#transferee = to;
    if (progress.matchIndex === this.#state.log.lastIndex) {
      this.#state.send(to, { kind: "timeout-now" });
    } else {
      this.replication.append(to, "also-empty");
    }
  }

  unreachable(id: MemberId): void {
    const progress = this.replication.of(id);
    // Appends in flight are most likely lost.
    if (progress?.state === "replicate") progress.becomeProbe();
  }

  snapshotSent(id: MemberId, outcome: "arrived" | "failed"): void {
    const progress = this.replication.of(id);
    if (progress?.state !== "snapshot") return;
    if (outcome === "arrived") progress.becomeProbe();
    else progress.snapshotFailed();
    // Replication continues with the member's next message.
    progress.pause();
  }

  /** These entries are applied: they no longer count as uncommitted. */
  applied(entries: readonly Entry[]): void {
    const bytes = entries.reduce((sum, entry) => sum + payloadBytes(entry), 0);
    this.#uncommittedBytes = Math.max(0, this.#uncommittedBytes - bytes);
  }

  /** Leaves an auto-leave joint configuration once it is applied, whichever member leads. */
  leaveJointIfDue(): void {
    const { membership, log } = this.#state;
    if (!membership.autoLeave || log.appliedIndex < this.#changeIndex) return;
    // Rejected during a leadership transfer: it is retried after the next applied entry, or by the
    // next leader.
    this.propose([{ kind: "membership", change: { kind: "leave-joint" } }]);
  }

  membershipChanged(): Transition {
    const { membership } = this.#state;
    this.replication.membershipChanged();
    this.#appendBarrier();
    if (!this.#isVoter) return this.#stepDownIfRemoved();
    // A smaller quorum may already have more entries; new members need not wait for a heartbeat.
    if (!this.#commit()) this.replication.probeAll();
    this.#answerConfirmed();
    if (this.#transferee !== undefined && !votersOf(membership).includes(this.#transferee)) {
      this.#transferee = undefined;
    }
    return undefined;
  }

  get #isVoter(): boolean {
    const { id, membership } = this.#state;
    return votersOf(membership).includes(id);
  }

  /** See `RaftVariant`. */
  #appendBarrier(): void {
    if (!this.#state.settings.variant.barrierAfterChange) return;
    this.#append([{ kind: "data", data: new Uint8Array() }]);
    this.#barrierIndex = this.#state.log.lastIndex;
    this.replication.appendToAll();
  }

  #stepDownIfRemoved(): Transition {
    const { log, settings } = this.#state;
    if (!settings.variant.stepDownOnRemoval || this.#isVoter) return undefined;
    if (log.committedIndex < this.#barrierIndex) return undefined;
    return { become: "follower", leader: undefined };
  }

  #accepted(from: MemberId, progress: Progress, { index }: AppendAccepted): void {
    const { log, id } = this.#state;
    const advanced = progress.accepted(index);
    if (!advanced && !(progress.matchIndex === index && progress.state === "probe")) return;
    switch (progress.state) {
      case "probe":
        progress.becomeReplicate();
        break;
      case "snapshot":
        // However the member caught up, the log has the entries that it needs next.
        if (progress.matchIndex + 1 >= log.firstIndex) progress.becomeReplicate();
        break;
      case "replicate":
        progress.inFlight.acknowledged(index);
        break;
      default:
        assertNever(progress.state);
    }
    if (!this.#commit() && from !== id && progress.shouldSendCommit(log.committedIndex)) {
      this.replication.append(from, "also-empty");
    }
    if (from === id) return;
    this.replication.appendAll(from);
    if (from === this.#transferee && progress.matchIndex === log.lastIndex) {
      this.#state.send(from, { kind: "timeout-now" });
    }
  }

  #rejected(from: MemberId, progress: Progress, { index, hint }: AppendRejected): void {
    // Entries of a higher term cannot match either: this takes at most one probe per term.
    const next = hint.term > 0 ? this.#state.log.findConflictByTerm(hint).index : hint.index;
    if (!progress.rejected(index, next)) return;
    if (progress.state === "replicate") progress.becomeProbe();
    this.replication.append(from, "also-empty");
  }

  #heartbeatReplied(from: MemberId, progress: Progress, read: number): void {
    const { log } = this.#state;
    progress.resume();
    if (progress.matchIndex < log.lastIndex || progress.state === "probe") {
      this.replication.append(from, "also-empty");
    }
    if (read === 0) return;
    this.#reads.confirm(from, read);
    this.#answerConfirmed();
  }

  /** @returns whether the commit index advanced. */
  #commit(): boolean {
    if (!this.replication.commit()) return false;
    for (const read of this.#reads.takePostponed()) this.#confirm(read);
    this.replication.appendToAll();
    return true;
  }

  #confirm(read: ReadRequest): void {
    this.#reads.add(read, this.#state.log.committedIndex);
    this.#reads.confirm(this.#state.id, this.#reads.newest);
    this.#answerConfirmed();
    // Where this member alone is a quorum, the request is already answered.
    if (this.#reads.newest > 0) this.replication.heartbeatToAll(this.#reads.newest);
  }

  #answerConfirmed(): void {
    for (const read of this.#reads.takeConfirmed(this.#state.membership)) {
      this.#answer(read, read.index);
    }
  }

  #answer({ from, request }: ReadRequest, index: number): void {
    if (from === this.#state.id) this.#state.reads.push({ request, index });
    else this.#state.send(from, { kind: "read-reply", request, index });
  }

  /**
   * At most one membership change may be in progress, and it must fit the applied configuration.
   */
  #refusal(proposals: readonly Proposal[]): Refusal | undefined {
    const change = proposals.find((proposal) => proposal.kind === "membership")?.change;
    if (change === undefined || !this.#state.settings.variant.checkChanges) return undefined;
    if (this.#changeIndex > this.#state.log.appliedIndex) return "change-pending";
    const joint = isJoint(this.#state.membership);
    if (joint && change.kind !== "leave-joint") return "joint";
    return !joint && change.kind === "leave-joint" ? "not-joint" : undefined;
  }

  #append(proposals: readonly Proposal[]): Refusal | undefined {
    const { log, term, id } = this.#state;
    const first = log.lastIndex + 1;
    const entries = proposals.map((proposal, i) => ({ ...proposal, term, index: first + i }));
    const bytes = entries.reduce((sum, entry) => sum + payloadBytes(entry), 0);
    const limit = this.#state.settings.limits.uncommittedBytes;
    // Entries without payload are never rejected: a term's first entry and membership changes.
    if (this.#uncommittedBytes > 0 && bytes > 0 && this.#uncommittedBytes + bytes > limit) {
      return "too-much";
    }
    this.#uncommittedBytes += bytes;
    const change = entries.findLast((entry) => entry.kind === "membership");
    if (change !== undefined) this.#changeIndex = change.index;
    log.append(entries);
    // The leader's own log counts only once it is durable, like a follower's.
    this.#state.sendAfterWrite(id, { kind: "append-accepted", index: log.lastIndex });
    return undefined;
  }
}
