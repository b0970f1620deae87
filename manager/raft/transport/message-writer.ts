/**
 * Encodes Raft messages (`proto/raft.proto`). Written by hand, because tens of thousands of entries
 * per second pass through here to every other member; protobufjs decodes them
 * (`message-reader.ts`).
 */
import { assertNever } from "../../../shared/errors/assert.js";
import type { ProtoWriter } from "../../../shared/rpc/proto-writer.js";
import { encodeMembership, encodeMembershipChange } from "../core/membership-codec.js";
import type { Append, Entry, EntryId, MessageBody } from "../core/message.js";

/** A message without its sender and receiver, which are sent once per stream. */
export type UnaddressedMessage = MessageBody & { readonly term: number };

/** Field numbers of `Message`. */
const TERM = 1;
const BODY = {
  "vote-request": 2,
  "vote-reply": 3,
  append: 4,
  "append-accepted": 5,
  "append-rejected": 6,
  outdated: 7,
  heartbeat: 8,
  "heartbeat-reply": 9,
  snapshot: 10,
  "timeout-now": 11,
  "read-request": 12,
  "read-reply": 13,
} as const satisfies Record<MessageBody["kind"], number>;

export function writeMessage(
  writer: ProtoWriter,
  field: number,
  message: UnaddressedMessage,
): void {
  const start = writer.beginLong(field);
  writer.uint(TERM, message.term);
  const body = writer.beginLong(BODY[message.kind]);
  writeBody(writer, message);
  writer.endLong(body);
  writer.endLong(start);
}

function writeBody(writer: ProtoWriter, body: MessageBody): void {
  switch (body.kind) {
    case "vote-request":
      writer.uint(1, body.phase === "pre-vote" ? 1 : 0);
      writeEntryId(writer, 2, body.last);
      writer.uint(3, body.cause === "transfer" ? 1 : 0);
      writeEntryId(writer, 4, body.committed);
      return;
    case "vote-reply":
      writer.uint(1, body.phase === "pre-vote" ? 1 : 0);
      writer.uint(2, body.granted ? 1 : 0);
      writeEntryId(writer, 3, body.committed);
      return;
    case "append":
      writeAppend(writer, body);
      return;
    case "append-accepted":
      writer.uint(1, body.index);
      return;
    case "append-rejected":
      writer.uint(1, body.index);
      writeEntryId(writer, 2, body.hint);
      return;
    case "heartbeat":
      writer.uint(1, body.commit);
      writer.uint(2, body.read);
      return;
    case "heartbeat-reply":
      writer.uint(1, body.read);
      return;
    case "snapshot":
      writeEntryId(writer, 1, body.snapshot);
      writer.text(2, encodeMembership(body.snapshot.membership));
      return;
    case "read-request":
      writer.text(1, body.request);
      return;
    case "read-reply":
      writer.text(1, body.request);
      writer.uint(2, body.index);
      return;
    case "outdated":
    case "timeout-now":
      return;
    default:
      assertNever(body);
  }
}

function writeAppend(writer: ProtoWriter, { previous, commit, entries }: Append): void {
  writeEntryId(writer, 1, previous);
  writer.uint(2, commit);
  writeTerms(writer, entries);
  for (const entry of entries) {
    if (entry.kind === "data") writer.bytes(4, entry.data);
    else writer.presentText(4, encodeMembershipChange(entry.change));
  }
  for (const [position, entry] of entries.entries()) {
    // The field is not packed, which decodes to the same; membership changes are rare.
    if (entry.kind === "membership") writer.presentUint(5, position);
  }
}

/** Runs of equal terms; usually there is one. */
function writeTerms(writer: ProtoWriter, entries: readonly Entry[]): void {
  for (let from = 0; from < entries.length;) {
    const { term } = entries[from] as Entry;
    let to = from + 1;
    while (entries[to]?.term === term) to++;
    const run = writer.begin(3);
    writer.uint(1, term);
    writer.uint(2, to - from);
    writer.end(run);
    from = to;
  }
}

function writeEntryId(writer: ProtoWriter, field: number, { term, index }: EntryId): void {
  const id = writer.begin(field);
  writer.uint(1, term);
  writer.uint(2, index);
  writer.end(id);
}
