/**
 * The call that carries a snapshot to another manager (`proto/raft.proto`): `begin`, pieces and
 * `end` in one direction, the number of received pieces in the other.
 */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { ProtoWriter } from "../../../shared/rpc/proto-writer.js";
import { converted, type Decoded, messageType, methodAt } from "../../../shared/rpc/protocol.js";
import { isSet } from "../../../shared/rpc/protos.js";
import type { Codec, StreamMethod } from "../../../shared/rpc/rpc-method.js";
import type { SnapshotMessage } from "../core/message.js";
import { readMessage } from "./message-reader.js";
import { writeMessage } from "./message-writer.js";
import { type Hello, readHello, writeHello } from "./raft-rpc.js";

/** A chunk of the snapshot, or a part of one: chunks are split, never merged. */
export interface Piece {
  readonly data: Uint8Array;
  readonly endsChunk: boolean;
}

export interface SnapshotBegin {
  readonly kind: "begin";
  readonly hello: Hello;
  /** Id of the transfer: a call with the same id resumes it. */
  readonly transfer: string;
  readonly message: SnapshotMessage;
}

export interface SnapshotEnd {
  readonly kind: "end";
  readonly pieces: number;
  /** CRC-32C of all data. */
  readonly checksum: number;
}

export type SnapshotPart =
  | SnapshotBegin
  | { readonly kind: "piece"; readonly piece: Piece }
  | SnapshotEnd;

export type SnapshotReply =
  /** Number of pieces received, which need not be sent again. */
  | { readonly kind: "have"; readonly pieces: number }
  /** The whole snapshot is durable. */
  | { readonly kind: "done" };

export const SNAPSHOT: StreamMethod<SnapshotPart, SnapshotReply> = {
  ...methodAt("/skep.raft.v1.Raft/Snapshot"),
  callers: ["manager"],
  request: partCodec(),
  response: converted(
    "skep.raft.v1.SnapshotReply",
    (reply) => (reply.kind === "done" ? { done: true } : { have: reply.pieces }),
    ({ have, done }): SnapshotReply => (done ? { kind: "done" } : { kind: "have", pieces: have }),
  ),
};

function partCodec(): Codec<SnapshotPart> {
  const wireType = messageType("skep.raft.v1.SnapshotPart");
  const writer = new ProtoWriter();
  return {
    encode(part) {
      writePart(writer, part);
      return writer.take();
    },
    decode(bytes) {
      const { begin, piece, end } = wireType.decode(bytes);
      if (isSet(piece)) return { kind: "piece", piece };
      if (isSet(begin)) return readBegin(begin);
      if (!isSet(end)) throw new InvalidArgumentError("a part of a snapshot of an unknown kind");
      return { kind: "end", pieces: end.pieces, checksum: end.checksum };
    },
  };
}

function writePart(writer: ProtoWriter, part: SnapshotPart): void {
  switch (part.kind) {
    case "begin": {
      const begin = writer.beginLong(1);
      const hello = writer.begin(1);
      writeHello(writer, part.hello);
      writer.end(hello);
      writer.text(2, part.transfer);
      writeMessage(writer, 3, part.message);
      writer.endLong(begin);
      return;
    }
    case "piece": {
      const piece = writer.beginLong(2);
      writer.bytes(1, part.piece.data);
      writer.uint(2, part.piece.endsChunk ? 1 : 0);
      writer.endLong(piece);
      return;
    }
    case "end": {
      const end = writer.begin(3);
      writer.uint(1, part.pieces);
      writer.uint(2, part.checksum);
      writer.end(end);
    }
  }
}

function readBegin(wire: Decoded<"skep.raft.v1.SnapshotBegin">): SnapshotBegin {
  if (!isSet(wire.hello) || !isSet(wire.message)) {
    throw new InvalidArgumentError("a snapshot without sender or message");
  }
  const hello = readHello(wire.hello);
  const decoded = readMessage(wire.message);
  if (decoded.kind !== "snapshot") {
    throw new InvalidArgumentError(`a snapshot with a message of kind "${decoded.kind}"`);
  }
  const message = { ...decoded, from: hello.from, to: hello.to };
  return { kind: "begin", hello, transfer: wire.transfer, message };
}
