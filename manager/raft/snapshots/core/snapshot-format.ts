/**
 * The format of a snapshot file: header, membership, the chunks of the state machine, and an end
 * mark that proves completeness. Little-endian:
 *
 * ```
 *  0  8 bytes  "skep-snp"
 *  8  u32      format: 2 since release 0.1.0, 3 if the chunks are encrypted
 * 12  u64      index of the last entry in it
 * 20  u64      its term
 * 28  u32      CRC-32C of all preceding bytes
 * 32  chunks:  u32 bytes, u32 CRC-32C, data; the first one is the membership as text
 *     end:     u32 0xFFFFFFFF, u32 the checksum of the last chunk, again
 * ```
 *
 * Each checksum is seeded with the previous one, which detects missing, duplicated and reordered
 * chunks. In format 3 the reference to the key follows the header
 * (`../../encryption/disk-encryption.ts`), and lengths and checksums are those of encrypted chunks.
 */
import type { EntryId } from "../../core/message.js";
import { crc32c } from "../../files/core/crc32c.js";
import {
  beginHeader,
  type HeaderLayout,
  type HeaderProblem,
  readFileHeader,
  sealHeader,
} from "../../files/core/file-header.js";
import { getUint64, setUint64 } from "../../log/core/record.js";

export const SNAPSHOT_HEADER_BYTES = 32;
export const CHUNK_HEADER_BYTES = 8;
/** Longer chunks are rejected, so that a damaged length field cannot exhaust memory. */
export const MAX_CHUNK_BYTES = 16 * 1024 * 1024;

/**
 * There is a new format for every change of the header or of the chunks. Each snapshot has the
 * lowest that can express it, so that earlier releases read what needs no encryption.
 */
const FORMAT = { plain: 2, encrypted: 3 } as const;
const LAYOUT: HeaderLayout<SnapshotHeader> = {
  letters: "skep-snp",
  bytes: SNAPSHOT_HEADER_BYTES,
  formats: new Map([
    [FORMAT.plain, (fields) => readFields(fields, "plain")],
    [FORMAT.encrypted, (fields) => readFields(fields, "encrypted")],
  ]),
};
const END_MARK = 0xffff_ffff;
const NAME = /^(snapshot|received)-(\d{16})-(\d{16})$/;

/**
 * `own`: taken of this member's state; its log reaches at least that far. `received`: sent by
 * another member to replace the log; after a crash it may be ahead of the log.
 */
export interface SnapshotFile extends EntryId {
  readonly origin: "own" | "received";
}

export function snapshotName({ index, term, origin }: SnapshotFile): string {
  const kind = origin === "own" ? "snapshot" : "received";
  return `${kind}-${String(index).padStart(16, "0")}-${String(term).padStart(16, "0")}`;
}

/** @returns undefined if it is not a snapshot's name. */
export function parseSnapshotName(name: string): SnapshotFile | undefined {
  const [, kind, index, term] = NAME.exec(name) ?? [];
  if (kind === undefined || index === undefined || term === undefined) return undefined;
  const origin = kind === "snapshot" ? "own" : "received";
  return { index: Number(index), term: Number(term), origin };
}

export interface SnapshotHeader extends EntryId {
  readonly content: "plain" | "encrypted";
}

export function encodeSnapshotHeader({ index, term, content }: SnapshotHeader): Uint8Array {
  const { header, fields } = beginHeader(LAYOUT, FORMAT[content]);
  setUint64(fields, 12, index);
  setUint64(fields, 20, term);
  return sealHeader(header);
}

/** The header of snapshot `id`. */
export function readSnapshotHeader(bytes: Uint8Array, id: EntryId): SnapshotHeader | HeaderProblem {
  const header = decodeSnapshotHeader(bytes);
  if ("problem" in header) return header;
  if (header.index === id.index && header.term === id.term) return header;
  const expected = `the snapshot at entry ${id.index} of term ${id.term}`;
  return { problem: "damaged", expected };
}

export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader | HeaderProblem {
  return readFileHeader(bytes, LAYOUT);
}

function readFields(fields: DataView, content: SnapshotHeader["content"]): SnapshotHeader {
  return { index: getUint64(fields, 12), term: getUint64(fields, 20), content };
}

/** Binds an encrypted chunk to its position, so that chunks cannot be swapped. */
export function chunkContext(offset: number): Uint8Array {
  const context = new Uint8Array(8);
  setUint64(viewOf(context), 0, offset);
  return context;
}

/** @returns the chunk's header; its `crc` is the seed of the next one. */
export function encodeChunkHeader(
  data: Uint8Array,
  seed: number,
): { readonly bytes: Uint8Array; readonly crc: number } {
  const crc = crc32c(data, 0, data.length, seed);
  return { bytes: header(data.length, crc), crc };
}

export function encodeSnapshotEnd(seed: number): Uint8Array {
  return header(END_MARK, seed);
}

export type ChunkHeader =
  | { readonly kind: "chunk"; readonly bytes: number; readonly crc: number }
  | { readonly kind: "end" };

/** @returns undefined if this is neither a chunk header nor the end mark. */
export function decodeChunkHeader(bytes: Uint8Array, seed: number): ChunkHeader | undefined {
  if (bytes.length < CHUNK_HEADER_BYTES) return undefined;
  const view = viewOf(bytes);
  const length = view.getUint32(0, true);
  const crc = view.getUint32(4, true);
  if (length === END_MARK) return crc === seed ? { kind: "end" } : undefined;
  return length > MAX_CHUNK_BYTES ? undefined : { kind: "chunk", bytes: length, crc };
}

function header(length: number, crc: number): Uint8Array {
  const bytes = new Uint8Array(CHUNK_HEADER_BYTES);
  const view = viewOf(bytes);
  view.setUint32(0, length, true);
  view.setUint32(4, crc, true);
  return bytes;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
