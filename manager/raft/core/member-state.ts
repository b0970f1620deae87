/**
 * The state that a member has in every role: term and vote, log, applied membership and outgoing
 * messages. The roles (`follower.ts`, `candidate.ts`, `leader.ts`) act on it; only `node.ts`
 * changes the role and the term.
 */
import type { Random } from "../../../shared/ports/random.js";
import type { InFlightLimits } from "./in-flight.js";
import type { RaftLog } from "./log.js";
import type { MemberId } from "./member-id.js";
import { type Membership, membersOf, votersOf } from "./membership.js";
import type { HardState, Message, MessageBody, SnapshotId } from "./message.js";

/**
 * Protocol options. Managers always run `SAFE_VARIANT`; other values are for the published traces.
 */
export interface RaftVariant {
  /** Checks whether an election could be won before raising the term (thesis, 9.6). */
  readonly preVote: boolean;
  /**
   * A leader without a quorum steps down, and a member with an active leader ignores vote requests
   * (thesis, 6.2).
   */
  readonly checkQuorum: boolean;
  /** A leader that is no longer a voter steps down. */
  readonly stepDownOnRemoval: boolean;
  /**
   * An empty barrier entry follows each membership change. The commit index is written with it, so
   * a member that has the barrier knows, even after a crash, that the change is committed. A
   * removed leader steps down only once the barrier is committed; otherwise a majority could wait
   * forever for the vote of a member that was removed or lost.
   */
  readonly barrierAfterChange: boolean;
  /** Invalid membership changes are rejected when they are proposed. */
  readonly checkChanges: boolean;
}

export const SAFE_VARIANT: RaftVariant = {
  preVote: true,
  checkQuorum: true,
  stepDownOnRemoval: true,
  barrierAfterChange: true,
  checkChanges: true,
};

export interface RaftLimits {
  /** Size of the entries in one append; a single entry may exceed it. */
  readonly messageBytes: number;
  /** Unacknowledged appends to one member. */
  readonly inFlight: InFlightLimits;
  /** Limits the bytes that are proposed and not committed. A single proposal may exceed it. */
  readonly uncommittedBytes: number;
}

/** Election and heartbeat timing, which may change at any time. */
export interface TickTiming {
  /** The election timeout is drawn from once to twice this value. Above `heartbeatTicks`. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
}

export interface MemberSettings extends TickTiming {
  readonly id: MemberId;
  readonly random: Random;
  readonly variant: RaftVariant;
  readonly limits: RaftLimits;
  /** The newest snapshot that can be sent; undefined if there is none. */
  readonly latestSnapshot: () => SnapshotId | undefined;
}

/** A read may be served once everything up to `index` is applied. */
export interface ReadState {
  readonly request: string;
  readonly index: number;
}

export class MemberState {
  settings: MemberSettings;
  readonly log: RaftLog;
  term: number;
  vote: MemberId | undefined;
  leader: MemberId | undefined;
  /** The ticks since the leader's last message, or the last election. */
  electionElapsedTicks = 0;
  electionTimeoutTicks = 0;
  /** Terms that this member has started since it last knew a leader. */
  campaigns = 0;
  reads: ReadState[] = [];
  /** These messages can be sent immediately. */
  outbox: Message[] = [];
  /** Votes and acknowledgements, sent only once the state that they confirm is durable. */
  messagesAfterWrite: Message[] = [];
  #membership: Membership;
  #members: ReadonlySet<MemberId>;

  constructor(
    settings: MemberSettings,
    initial: {
      readonly log: RaftLog;
      readonly term: number;
      readonly vote: MemberId | undefined;
      readonly membership: Membership;
    },
  ) {
    this.settings = settings;
    this.log = initial.log;
    this.term = initial.term;
    this.vote = initial.vote;
    this.#membership = initial.membership;
    this.#members = new Set(membersOf(initial.membership));
  }

  get id(): MemberId {
    return this.settings.id;
  }

  get membership(): Membership {
    return this.#membership;
  }

  set membership(membership: Membership) {
    this.#membership = membership;
    this.#members = new Set(membersOf(membership));
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committedIndex };
  }

  isMember(id: MemberId): boolean {
    return this.#members.has(id);
  }

  /** Only a voter without a pending snapshot may campaign. */
  get isPromotable(): boolean {
    return votersOf(this.#membership).includes(this.id) && !this.log.awaitsSnapshot;
  }

  send(to: MemberId, body: MessageBody): void {
    this.outbox.push({ ...body, from: this.id, to, term: this.term });
  }

  /**
   * Sends `body` once the next write is durable. `to` may be this member itself: its own votes and
   * acknowledgements count no earlier than others.
   */
  sendAfterWrite(to: MemberId, body: MessageBody, term = this.term): void {
    this.messagesAfterWrite.push({ ...body, from: this.id, to, term });
  }

  /** The timing may change at any time, because it does not affect safety. */
  setTickTiming({ electionTicks, heartbeatTicks }: TickTiming): void {
    const { settings } = this;
    if (electionTicks === settings.electionTicks && heartbeatTicks === settings.heartbeatTicks) {
      return;
    }
    this.settings = { ...settings, electionTicks, heartbeatTicks };
    if (electionTicks !== settings.electionTicks) this.#drawTimeout();
  }

  /** Restarts the election timer with a new random timeout. */
  resetElectionTimer(): void {
    this.electionElapsedTicks = 0;
    this.#drawTimeout();
  }

  /**
   * The first replies to a new leader take as long as its votes did, so its first quorum check is
   * that much later.
   */
  winElection(): void {
    this.leader = this.id;
    this.campaigns = 0;
    this.electionElapsedTicks = -this.electionElapsedTicks;
    this.#drawTimeout();
  }

  #drawTimeout(): void {
    const { electionTicks, random } = this.settings;
    this.electionTimeoutTicks = electionTicks + random.below(electionTicks);
  }
}
