/**
 * The messages between members of a Raft group, and the log entries that they replicate (Ongaro and
 * Ousterhout 2014). Every message carries the sender's term. The data of an entry is opaque here;
 * only membership changes are interpreted.
 */
import type { MemberId } from "./member-id.js";
import type { Membership, MembershipChange } from "./membership.js";

/** Identifies a log entry. Two logs that both contain an entry id are identical up to it. */
export interface EntryId {
  readonly term: number;
  readonly index: number;
}

/** Empty data: the entry that a leader appends at the start of its term. */
export type Entry = EntryId &
  (
    | { readonly kind: "data"; readonly data: Uint8Array }
    | { readonly kind: "membership"; readonly change: MembershipChange }
  );

/** The last entry that a snapshot covers, and the membership as of that entry. */
export interface SnapshotId extends EntryId {
  readonly membership: Membership;
}

/** State that must survive a restart besides the entries (figure 2 of the paper). */
export interface HardState {
  readonly term: number;
  /** The candidate that this member voted for in `term`. */
  readonly vote: MemberId | undefined;
  readonly commit: number;
}

/**
 * `pre-vote` checks whether an election could be won, without raising the term of any member
 * (thesis, 9.6).
 */
export type ElectionPhase = "pre-vote" | "vote";

export interface VoteRequest {
  readonly kind: "vote-request";
  readonly phase: ElectionPhase;
  readonly last: EntryId;
  /**
   * `transfer`: the leader requested this election, so members with an active leader must not
   * ignore it.
   */
  readonly cause: "timeout" | "transfer";
  /** See `VoteReply`. */
  readonly committed: EntryId;
}

export interface VoteReply {
  readonly kind: "vote-reply";
  readonly phase: ElectionPhase;
  readonly granted: boolean;
  /**
   * The last entry that the sender knows to be committed. A receiver that has this entry advances
   * its own commit index. If that commits a membership change, the votes of removed members, which
   * may never arrive, are no longer needed.
   */
  readonly committed: EntryId;
}

export interface Append {
  readonly kind: "append";
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

export interface AppendAccepted {
  readonly kind: "append-accepted";
  /** The log matches the leader's up to this index, and is durable. */
  readonly index: number;
}

export interface AppendRejected {
  readonly kind: "append-rejected";
  /** Index of the `previous` that did not match. */
  readonly index: number;
  /** The last entry at which the logs may match; term 0 if it is not known. */
  readonly hint: EntryId;
}

export interface Heartbeat {
  readonly kind: "heartbeat";
  readonly commit: number;
  /** Number of the newest read index request that awaits confirmation by a quorum; 0 for none. */
  readonly read: number;
}

export type MessageBody =
  | VoteRequest
  | VoteReply
  | Append
  | AppendAccepted
  | AppendRejected
  /** This message goes to a leader of an older term, which then steps down. */
  | { readonly kind: "outdated" }
  | Heartbeat
  | { readonly kind: "heartbeat-reply"; readonly read: number }
  /** Delivered once all of the snapshot's data has arrived. */
  | { readonly kind: "snapshot"; readonly snapshot: SnapshotId }
  | { readonly kind: "timeout-now" }
  | { readonly kind: "read-request"; readonly request: string }
  | { readonly kind: "read-reply"; readonly request: string; readonly index: number };

export type Message = MessageBody & {
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's term; for votes the term that is voted on; 0 for read requests. */
  readonly term: number;
};

export type SnapshotMessage = Message & { readonly kind: "snapshot" };

/** Messages that are ignored unless they come from a member. */
const REPLIES: ReadonlySet<Message["kind"]> = new Set([
  "vote-reply",
  "append-accepted",
  "append-rejected",
  "outdated",
  "heartbeat-reply",
  "read-reply",
]);

export function isReply(message: Message): boolean {
  return REPLIES.has(message.kind);
}

export function isFromLeader(message: Message): boolean {
  return message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot";
}

/** A membership change counts as 0 bytes, so that no limit rejects it. */
export function payloadBytes(entry: Entry): number {
  return entry.kind === "data" ? entry.data.length : 0;
}

/** Approximate overhead on the wire and on disk, so that limits bound empty entries too. */
const ENTRY_OVERHEAD_BYTES = 24;

export function entryBytes(entry: Entry): number {
  return payloadBytes(entry) + ENTRY_OVERHEAD_BYTES;
}

export function totalBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
}
