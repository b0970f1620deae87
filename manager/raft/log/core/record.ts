/**
 * The records of the log on disk. Little-endian, each aligned to four bytes:
 *
 * ```
 *  0  u16  marker, so that a search for records rejects most positions at once
 *  2  u8   kind
 *  3  u8   1: the last record of its batch, 0: not
 *  4  u32  payload bytes, without padding
 *  8  u32  durable bytes: up to here this segment was synced when the record was written
 * 12  u32  CRC-32C of the payload and its padding
 * 16  u32  CRC-32C of the 16 bytes before, seeded with the segment's number and the record's offset
 * 20       payload, padded with zeros
 * ```
 *
 * In an encrypted segment every payload that is not empty is encrypted, and the lengths and checksums
 * are those of the encrypted one: a torn write is recognized without the key.
 *
 * The seed makes a record valid at one position only: bytes of an older log, or user data that
 * looks like a record, are never parsed as one. The durable offset distinguishes damage from a torn
 * write (`scan-segment.ts`).
 */
import { assert, assertNever } from "../../../../shared/errors/assert.js";
import type { FileCipher } from "../../../../shared/ports/file-cipher.js";
import type { MemberId } from "../../core/member-id.js";
import { decodeMembershipChange, encodeMembershipChange } from "../../core/membership-codec.js";
import type { Entry, HardState } from "../../core/message.js";
import { crc32c } from "../../files/core/crc32c.js";

export type LogRecord =
  | { readonly kind: "entry"; readonly entry: Entry }
  /** The data of consecutive entries from `index` on, each stored after its length (u32). */
  | {
      readonly kind: "entry-group";
      readonly index: number;
      readonly term: number;
      readonly contents: readonly Uint8Array[];
    }
  | { readonly kind: "hard-state"; readonly hardState: HardState }
  /** A snapshot replaced the whole log, which continues after entry `index` of `term`. */
  | { readonly kind: "reset"; readonly index: number; readonly term: number }
  /** Carries nothing but its durable offset; written when the log becomes idle. */
  | { readonly kind: "sync-marker" }
  /** The log continues in the next segment. */
  | { readonly kind: "rolled" };

/** Membership changes have a record kind of their own. */
type RecordKind = LogRecord["kind"] | "membership-entry";

export interface RecordHeader {
  readonly kind: RecordKind;
  readonly lastOfBatch: boolean;
  readonly payloadBytes: number;
  readonly durableBytes: number;
  readonly payloadCrc: number;
}

/** Position of a record; both numbers seed its checksum. */
export interface RecordPosition {
  readonly segment: number;
  readonly offset: number;
  /** The cipher of the segment, if it is encrypted. */
  readonly cipher?: FileCipher | undefined;
}

/**
 * Two views of the same bytes. Created once for a whole segment, because creating one costs more
 * than reading a record.
 */
export interface ByteView {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

export const RECORD_HEADER_BYTES = 20;
export const RECORD_ALIGN_BYTES = 4;
/** The first fields of a header, without the checksums. */
const FIELDS_BYTES = 12;
/** Index and term before an entry's data. */
const ENTRY_PREFIX_BYTES = 16;
/** Larger payloads are rejected, so that a damaged length field cannot exhaust memory. */
export const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024;

const MARKER = 0x4b53;
const KIND_NUMBER = {
  entry: 1,
  "hard-state": 2,
  reset: 3,
  "sync-marker": 4,
  rolled: 5,
  "membership-entry": 6,
  "entry-group": 7,
} as const satisfies Record<RecordKind, number>;
const KIND_OF: ReadonlyMap<number, RecordKind> = new Map(
  (Object.keys(KIND_NUMBER) as RecordKind[]).map((kind) => [KIND_NUMBER[kind], kind]),
);
const UINT32 = 0x1_0000_0000;

export function byteView(bytes: Uint8Array): ByteView {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) };
}

export function recordBytes(record: LogRecord, cipher?: FileCipher): number {
  return RECORD_HEADER_BYTES + aligned(storedBytes(record, cipher));
}

/** Bytes that a record with this header takes, padding included. */
export function bytesOf(header: RecordHeader): number {
  return RECORD_HEADER_BYTES + aligned(header.payloadBytes);
}

/** Writes `record` at `at` in `target`, which must be zero there. */
export function writeRecord(
  target: ByteView,
  at: number,
  record: LogRecord,
  position: RecordPosition & { readonly durableBytes: number; readonly lastOfBatch: boolean },
): void {
  const length = storedBytes(record, position.cipher);
  const payloadAt = at + RECORD_HEADER_BYTES;
  const { bytes, view } = target;
  view.setUint16(at, MARKER, true);
  view.setUint8(at + 2, KIND_NUMBER[kindOf(record)]);
  view.setUint8(at + 3, position.lastOfBatch ? 1 : 0);
  view.setUint32(at + 4, length, true);
  view.setUint32(at + 8, position.durableBytes, true);
  writePayload(target, payloadAt, record);
  if (position.cipher !== undefined && length > 0) {
    // The encrypted payload is longer, and overwrites all of this one.
    const payload = bytes.subarray(payloadAt, payloadAt + length - position.cipher.extraBytes);
    const context = contextOf(bytes, at, position);
    bytes.set(position.cipher.encrypt(payload, context), payloadAt);
  }
  view.setUint32(at + 12, crc32c(bytes, payloadAt, payloadAt + aligned(length)), true);
  view.setUint32(at + 16, headerCrc(bytes, at, position), true);
}

/** @returns undefined if there is no valid header. The payload is not checked. */
export function readHeader(
  source: ByteView,
  at: number,
  position: RecordPosition,
): RecordHeader | undefined {
  const { bytes, view } = source;
  if (at + RECORD_HEADER_BYTES > bytes.length) return undefined;
  if (view.getUint16(at, true) !== MARKER) return undefined;
  const kind = KIND_OF.get(view.getUint8(at + 2));
  const last = view.getUint8(at + 3);
  if (kind === undefined || last > 1) return undefined;
  const length = view.getUint32(at + 4, true);
  if (length > MAX_PAYLOAD_BYTES) return undefined;
  if (view.getUint32(at + 16, true) !== headerCrc(bytes, at, position)) return undefined;
  return {
    kind,
    lastOfBatch: last === 1,
    payloadBytes: length,
    durableBytes: view.getUint32(at + 8, true),
    payloadCrc: view.getUint32(at + 12, true),
  };
}

/**
 * @param at offset of the record's header.
 * @returns undefined if the payload is truncated, fails its checksum or is invalid. `altered`: it
 *   fits its checksum, but was not encrypted as this record. A crash cannot cause that.
 */
export function readPayload(
  source: ByteView,
  at: number,
  header: RecordHeader,
  position: RecordPosition,
): LogRecord | "altered" | undefined {
  const { kind, payloadBytes: length } = header;
  const from = at + RECORD_HEADER_BYTES;
  const to = at + bytesOf(header);
  if (to > source.bytes.length) return undefined;
  if (crc32c(source.bytes, from, to) !== header.payloadCrc) return undefined;
  const { cipher } = position;
  if (cipher === undefined || length === 0) return parsePayload(source, from, { kind, length });
  const context = contextOf(source.bytes, at, position);
  const payload = cipher.decrypt(source.bytes.subarray(from, from + length), context);
  if (payload === undefined) return "altered";
  return parsePayload(byteView(payload), 0, { kind, length: payload.length });
}

function parsePayload(
  { bytes, view }: ByteView,
  at: number,
  { kind, length }: { readonly kind: RecordKind; readonly length: number },
): LogRecord | undefined {
  switch (kind) {
    case "entry":
    case "membership-entry": {
      if (length < ENTRY_PREFIX_BYTES) return undefined;
      const id = { index: getUint64(view, at), term: getUint64(view, at + 8) };
      const data = bytes.subarray(at + ENTRY_PREFIX_BYTES, at + length);
      if (kind === "entry") return { kind, entry: { ...id, kind: "data", data } };
      const change = decodeMembershipChange(fromAscii(data));
      return { kind: "entry", entry: { ...id, kind: "membership", change } };
    }
    case "entry-group": {
      const contents: Uint8Array[] = [];
      let next = at + ENTRY_PREFIX_BYTES;
      while (next + 4 <= at + length) {
        const from = next + 4;
        next = from + view.getUint32(next, true);
        contents.push(bytes.subarray(from, next));
      }
      if (next !== at + length) return undefined;
      return { kind, index: getUint64(view, at), term: getUint64(view, at + 8), contents };
    }
    case "hard-state": {
      if (length < 16) return undefined;
      const name = fromAscii(bytes.subarray(at + 16, at + length));
      const vote = name === "" ? undefined : (name as MemberId);
      const hardState = { term: getUint64(view, at), commit: getUint64(view, at + 8), vote };
      return { kind, hardState };
    }
    case "reset":
      if (length < 16) return undefined;
      return { kind, index: getUint64(view, at), term: getUint64(view, at + 8) };
    case "sync-marker":
    case "rolled":
      return { kind };
    default:
      return assertNever(kind);
  }
}

/** Length of the payload on disk, without padding. */
function storedBytes(record: LogRecord, cipher: FileCipher | undefined): number {
  const length = payloadBytes(record);
  return cipher === undefined || length === 0 ? length : length + cipher.extraBytes;
}

function payloadBytes(record: LogRecord): number {
  switch (record.kind) {
    case "entry":
      return ENTRY_PREFIX_BYTES + entryDataBytes(record.entry);
    case "entry-group":
      return record.contents.reduce((sum, { length }) => sum + 4 + length, ENTRY_PREFIX_BYTES);
    case "hard-state":
      return 16 + (record.hardState.vote?.length ?? 0);
    case "reset":
      return 16;
    case "sync-marker":
    case "rolled":
      return 0;
    default:
      return assertNever(record);
  }
}

function writePayload({ bytes, view }: ByteView, at: number, record: LogRecord): void {
  switch (record.kind) {
    case "entry":
      setUint64(view, at, record.entry.index);
      setUint64(view, at + 8, record.entry.term);
      if (record.entry.kind === "data") bytes.set(record.entry.data, at + ENTRY_PREFIX_BYTES);
      else setAscii(bytes, at + ENTRY_PREFIX_BYTES, encodeMembershipChange(record.entry.change));
      return;
    case "entry-group": {
      setUint64(view, at, record.index);
      setUint64(view, at + 8, record.term);
      let next = at + ENTRY_PREFIX_BYTES;
      for (const data of record.contents) {
        view.setUint32(next, data.length, true);
        bytes.set(data, next + 4);
        next += 4 + data.length;
      }
      return;
    }
    case "hard-state": {
      const { term, commit, vote } = record.hardState;
      setUint64(view, at, term);
      setUint64(view, at + 8, commit);
      setAscii(bytes, at + 16, vote ?? "");
      return;
    }
    case "reset":
      setUint64(view, at, record.index);
      setUint64(view, at + 8, record.term);
      return;
    case "sync-marker":
    case "rolled":
      return;
    default:
      assertNever(record);
  }
}

function kindOf(record: LogRecord): RecordKind {
  const isChange = record.kind === "entry" && record.entry.kind === "membership";
  return isChange ? "membership-entry" : record.kind;
}

function entryDataBytes(entry: Entry): number {
  return entry.kind === "data" ? entry.data.length : encodeMembershipChange(entry.change).length;
}

function setAscii(bytes: Uint8Array, at: number, text: string): void {
  for (let i = 0; i < text.length; i++) {
    assert(text.charCodeAt(i) < 0x80, `${text} is not ASCII`);
    bytes[at + i] = text.charCodeAt(i);
  }
}

function fromAscii(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes);
}

/** Binds an encrypted payload to its header and its position, so that records cannot be swapped. */
function contextOf(bytes: Uint8Array, at: number, { offset }: RecordPosition): Uint8Array {
  const context = new Uint8Array(FIELDS_BYTES + 4);
  context.set(bytes.subarray(at, at + FIELDS_BYTES));
  new DataView(context.buffer).setUint32(FIELDS_BYTES, offset, true);
  return context;
}

/** Positions within a segment have distinct seeds. */
function headerCrc(bytes: Uint8Array, at: number, position: RecordPosition): number {
  const seed = (Math.imul(position.segment, 0x9e3779b1) ^ position.offset) >>> 0;
  return crc32c(bytes, at, at + 16, seed);
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / RECORD_ALIGN_BYTES) * RECORD_ALIGN_BYTES;
}

export function getUint64(view: DataView, at: number): number {
  return view.getUint32(at + 4, true) * UINT32 + view.getUint32(at, true);
}

export function setUint64(view: DataView, at: number, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, `${value} is not a valid index or term`);
  view.setUint32(at, value % UINT32, true);
  view.setUint32(at + 4, Math.floor(value / UINT32), true);
}
