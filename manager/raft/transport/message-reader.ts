/** Converts Raft messages decoded by protobufjs; `message-writer.ts` encodes them. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Decoded } from "../../../shared/rpc/protocol.js";
import { isSet } from "../../../shared/rpc/protos.js";
import { decodeMembership, decodeMembershipChange } from "../core/membership-codec.js";
import type { Append, Entry, EntryId, MessageBody } from "../core/message.js";
import type { UnaddressedMessage } from "./message-writer.js";

type RaftMessage = Decoded<"skep.raft.v1.Message">;

/** @throws InvalidArgumentError */
export function readMessage(wire: RaftMessage): UnaddressedMessage {
  return { ...readBody(wire), term: wire.term };
}

function readBody(wire: RaftMessage): MessageBody {
  if (isSet(wire.append)) return readAppend(wire.append);
  if (isSet(wire.appendAccepted)) {
    return { kind: "append-accepted", index: wire.appendAccepted.index };
  }
  if (isSet(wire.heartbeat)) {
    const { commit, read } = wire.heartbeat;
    return { kind: "heartbeat", commit: commit, read: read };
  }
  if (isSet(wire.heartbeatReply)) {
    return { kind: "heartbeat-reply", read: wire.heartbeatReply.read };
  }
  return readRead(wire) ?? readElection(wire) ?? readRare(wire);
}

function readRead({ readRequest, readReply }: RaftMessage): MessageBody | undefined {
  if (isSet(readRequest)) return { kind: "read-request", request: readRequest.request };
  if (!isSet(readReply)) return undefined;
  return { kind: "read-reply", request: readReply.request, index: readReply.index };
}

function readElection({ voteRequest, voteReply }: RaftMessage): MessageBody | undefined {
  if (isSet(voteRequest)) {
    const { preVote, transfer } = voteRequest;
    const phase = preVote ? "pre-vote" : "vote";
    const cause = transfer ? "transfer" : "timeout";
    const last = readEntryId(voteRequest.last);
    const committed = readEntryId(voteRequest.committed);
    return { kind: "vote-request", phase, last, cause, committed };
  }
  if (!isSet(voteReply)) return undefined;
  const { preVote, granted } = voteReply;
  const committed = readEntryId(voteReply.committed);
  return { kind: "vote-reply", phase: preVote ? "pre-vote" : "vote", granted, committed };
}

function readRare(wire: RaftMessage): MessageBody {
  if (isSet(wire.appendRejected)) {
    const { index, hint } = wire.appendRejected;
    return { kind: "append-rejected", index: index, hint: readEntryId(hint) };
  }
  if (isSet(wire.outdated)) return { kind: "outdated" };
  if (isSet(wire.timeoutNow)) return { kind: "timeout-now" };
  if (isSet(wire.snapshot)) {
    const { last, membership } = wire.snapshot;
    const snapshot = { ...readEntryId(last), membership: decodeMembership(membership) };
    return { kind: "snapshot", snapshot };
  }
  throw new InvalidArgumentError("a raft message of an unknown kind");
}

function readAppend(wire: Decoded<"skep.raft.v1.Append">): Append {
  const previous = readEntryId(wire.previous);
  const entries: Entry[] = [];
  let index = previous.index;
  for (const run of wire.terms) {
    const term = run.term;
    for (let left = run.count; left > 0; left--) {
      const data = wire.data[entries.length];
      if (data === undefined) throw new InvalidArgumentError("an append with too few entries");
      index++;
      entries.push({ kind: "data", term, index, data });
    }
  }
  for (const position of wire.changes) {
    const entry = entries[position];
    if (entry?.kind !== "data") throw new InvalidArgumentError("an append with too few entries");
    const change = decodeMembershipChange(new TextDecoder().decode(entry.data));
    entries[position] = { kind: "membership", term: entry.term, index: entry.index, change };
  }
  return { kind: "append", previous, commit: wire.commit, entries };
}

function readEntryId(wire: Decoded<"skep.raft.v1.EntryId"> | null): EntryId {
  if (!isSet(wire)) return { term: 0, index: 0 };
  return { term: wire.term, index: wire.index };
}
