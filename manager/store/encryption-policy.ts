/**
 * Which commands and snapshots must be encrypted on disk: those of format 2 and later, with which
 * secrets, configs, registry credentials and keys of networks came. Earlier releases read all others.
 *
 * Called for every entry of the log, so the format is read without decoding the rest.
 */
import protobuf from "protobufjs/light.js";

import type { EncryptionPolicy } from "../raft/encryption/disk-encryption.js";

const FIRST_ENCRYPTED_FORMAT = 2;

/** Field numbers in `state.proto` and `snapshot.proto`. */
const COMMAND_FORMAT = 1;
const ITEM_HEADER = 1;
const HEADER_FORMAT = 1;

/** Length of the first message in a snapshot (`frames.ts`). */
const FRAME_LENGTH_BYTES = 4;

export const ENCRYPTION_POLICY: EncryptionPolicy = {
  entry: (data) => mustEncrypt(() => formatOfCommand(data)),
  snapshot: (start) => mustEncrypt(() => formatOfSnapshot(start)),
};

/** Content that cannot be read may be of a later release: it is encrypted too. */
function mustEncrypt(readFormat: () => number): boolean {
  try {
    return readFormat() >= FIRST_ENCRYPTED_FORMAT;
  } catch {
    return true;
  }
}

function formatOfCommand(data: Uint8Array): number {
  const reader = protobuf.Reader.create(data);
  return findField(reader, reader.len, COMMAND_FORMAT) ? reader.uint32() : 0;
}

/** The first frame is a `SnapshotItem` with the header. */
function formatOfSnapshot(start: Uint8Array): number {
  const frameBytes = new DataView(start.buffer, start.byteOffset).getUint32(0, true);
  const frame = start.subarray(FRAME_LENGTH_BYTES, FRAME_LENGTH_BYTES + frameBytes);
  const reader = protobuf.Reader.create(frame);
  if (!findField(reader, reader.len, ITEM_HEADER)) return Infinity;
  const headerBytes = reader.uint32();
  const end = reader.pos + headerBytes;
  return findField(reader, end, HEADER_FORMAT) ? reader.uint32() : 0;
}

/** Advances to the value of the field, wherever it is. @returns whether the field is present. */
function findField(reader: protobuf.Reader, end: number, field: number): boolean {
  while (reader.pos < end) {
    // The lowest three bits of a tag are the wire type, and the others are the field's number.
    const tag = reader.uint32();
    if (tag >>> 3 === field) return true;
    reader.skipType(tag & 0b111);
  }
  return false;
}
