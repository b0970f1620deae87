/**
 * A snapshot as one stream of bytes, identical to its file (`core/snapshot-format.ts`). Backups
 * have this format, unencrypted. A truncated or altered stream is rejected.
 */
import { ByteReader } from "../../../shared/byte-reader.js";
import { isEncryptedStream } from "../../../shared/encryption/encrypted-stream.js";
import { assert } from "../../../shared/errors/assert.js";
import { ClusterError, InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { FileCipher } from "../../../shared/ports/file-cipher.js";
import type { Membership } from "../core/membership.js";
import { encodeMembership } from "../core/membership-codec.js";
import type { EntryId } from "../core/message.js";
import type { DiskEncryption } from "../encryption/disk-encryption.js";
import { crc32c } from "../files/core/crc32c.js";
import { laterFormatError } from "../files/log-errors.js";
import {
  CHUNK_HEADER_BYTES,
  chunkContext,
  decodeChunkHeader,
  decodeSnapshotHeader,
  encodeChunkHeader,
  encodeSnapshotEnd,
  encodeSnapshotHeader,
  MAX_CHUNK_BYTES,
  SNAPSHOT_HEADER_BYTES,
} from "./core/snapshot-format.js";

export interface Snapshot extends EntryId {
  readonly membership: Membership;
  /** The state. If encoding ends early, the iterator's `return` is called, so that it can clean up. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** The data is not a backup, or an incomplete or altered one. */
class DamagedBackupError extends ClusterError {
  readonly code = "invalid-argument";

  constructor(at: number, expected: string) {
    super(`the backup is damaged at byte ${at}: expected ${expected}`);
  }
}

/** @param encryption of the disk that the snapshot is written to; a backup has none. */
export async function* encodeSnapshot(
  snapshot: Snapshot,
  encryption?: DiskEncryption,
): AsyncGenerator<Uint8Array> {
  const state = snapshot.chunks[Symbol.asyncIterator]();
  try {
    // The first chunk is read before the header is written, because `checkSnapshot` may find in it
    // that the file must be encrypted.
    let next = await state.next();
    if (next.done !== true) encryption?.checkSnapshot(next.value);
    const { start, cipher } = await startOf(snapshot, encryption);
    yield start;
    const encoder = new ChunkEncoder(start.length, cipher);
    yield* encoder.encode(new TextEncoder().encode(encodeMembership(snapshot.membership)));
    for (; next.done !== true; next = await state.next()) yield* encoder.encode(next.value);
    yield encoder.end();
  } finally {
    await state.return?.();
  }
}

async function startOf(
  { index, term }: EntryId,
  encryption: DiskEncryption | undefined,
): Promise<{ readonly start: Uint8Array; readonly cipher: FileCipher | undefined }> {
  if (encryption?.required === true) {
    return await encryption.create(encodeSnapshotHeader({ index, term, content: "encrypted" }));
  }
  return { start: encodeSnapshotHeader({ index, term, content: "plain" }), cipher: undefined };
}

class ChunkEncoder {
  #at: number;
  readonly #cipher: FileCipher | undefined;
  /** Each checksum continues the previous one, so a chunk that is missing or out of order is noticed. */
  #previousCrc = 0;

  /** @param at offset of the first chunk. */
  constructor(at: number, cipher: FileCipher | undefined) {
    this.#at = at;
    this.#cipher = cipher;
  }

  *encode(chunk: Uint8Array): Generator<Uint8Array> {
    const stored = this.#cipher?.encrypt(chunk, chunkContext(this.#at)) ?? chunk;
    assert(stored.length <= MAX_CHUNK_BYTES, `a snapshot chunk of ${stored.length} bytes`);
    const header = encodeChunkHeader(stored, this.#previousCrc);
    yield header.bytes;
    yield stored;
    this.#previousCrc = header.crc;
    this.#at += header.bytes.length + stored.length;
  }

  end(): Uint8Array {
    return encodeSnapshotEnd(this.#previousCrc);
  }
}

/**
 * The state's chunks, without the membership.
 * @throws DamagedBackupError; UnimplementedError if a later release wrote the backup.
 */
export async function* decodeSnapshot(
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const input = new ByteReader(bytes);
  const start = await input.take(SNAPSHOT_HEADER_BYTES);
  if (isEncryptedStream(start)) {
    throw new InvalidArgumentError(
      'the backup is encrypted: "skep swarm restore" decrypts it with its key file',
    );
  }
  const first = decodeSnapshotHeader(start);
  if ("problem" in first) {
    if (first.problem === "later-format") throw laterFormatError("the backup", first);
    throw new DamagedBackupError(0, first.expected);
  }
  if (first.content === "encrypted") {
    throw new InvalidArgumentError(
      "this is an encrypted snapshot of a manager, which only that manager can read: use a backup",
    );
  }
  for (let previousCrc = 0, section: "membership" | "state" = "membership"; ; section = "state") {
    const { at } = input;
    const header = decodeChunkHeader(await input.take(CHUNK_HEADER_BYTES), previousCrc);
    if (header === undefined) throw new DamagedBackupError(at, "a chunk or the end");
    if (header.kind === "end") break;
    const data = await input.take(header.bytes);
    if (data.length < header.bytes || crc32c(data, 0, data.length, previousCrc) !== header.crc) {
      throw new DamagedBackupError(at, `${header.bytes} bytes with the right checksum`);
    }
    if (section === "state") yield data;
    previousCrc = header.crc;
  }
  if ((await input.take(1)).length > 0) throw new DamagedBackupError(input.at - 1, "its end");
}
