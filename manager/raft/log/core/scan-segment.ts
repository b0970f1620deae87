/**
 * Reads a segment of the log after a restart, and distinguishes torn writes from damage.
 *
 * A batch is written at once and acknowledged after its sync. Every record states up to which byte
 * its segment was durable when the record was written. For a bad record this means:
 *
 * - A later header with a durable offset beyond it proves that it had been synced. This is damage:
 *   acknowledged writes are lost, and only the operator can decide how to continue.
 * - Otherwise its batch is a torn write, which was never acknowledged, and is truncated as a whole.
 *
 * Damage to the very last batch looks like a torn write until a record written after its sync
 * proves otherwise. Therefore a sync marker, an empty record, is written (not synced) as soon as
 * the log becomes idle. The remaining gap is a bit flip in the last batch on a host that also lost
 * power before the marker reached the disk.
 */
import type { FileCipher } from "../../../../shared/ports/file-cipher.js";
import type { HardState } from "../../core/message.js";
import {
  bytesOf,
  type ByteView,
  byteView,
  type LogRecord,
  readHeader,
  readPayload,
  RECORD_ALIGN_BYTES,
  RECORD_HEADER_BYTES,
} from "./record.js";

/** A record without its data, which stays on disk. */
export type ScannedRecord =
  | {
      readonly kind: "entry";
      readonly index: number;
      readonly term: number;
      /** The number of entries in a group. */
      readonly count?: number;
      readonly offset: number;
      readonly endOffset: number;
    }
  | { readonly kind: "hard-state"; readonly hardState: HardState; readonly offset: number }
  | {
      readonly kind: "reset";
      readonly index: number;
      readonly term: number;
      readonly offset: number;
    }
  | { readonly kind: "sync-marker" | "rolled"; readonly offset: number };

export interface SegmentScan {
  /** The records of complete batches, in order. */
  readonly records: readonly ScannedRecord[];
  /** End of the last complete batch. */
  readonly endOffset: number;
  /** The records prove that everything up to here was durable. */
  readonly provenOffset: number;
  readonly tail: SegmentTail;
}

export type SegmentTail =
  /** Only zeros follow. */
  | { readonly kind: "clean" }
  /** A torn write, truncated at `endOffset`. */
  | { readonly kind: "torn"; readonly offset: number; readonly found: string }
  /** The record at `offset` is bad and was durable. */
  | { readonly kind: "damaged"; readonly offset: number; readonly expected: string };

/**
 * @param from offset of the first record, after the segment's header.
 * @param cipher if the segment is encrypted.
 */
export function scanSegment(
  bytes: Uint8Array,
  segment: number,
  from: number,
  cipher?: FileCipher,
): SegmentScan {
  const source = byteView(bytes);
  const records: ScannedRecord[] = [];
  let batch: ScannedRecord[] = [];
  let endOffset = from;
  let provenOffset = from;
  let at = from;
  for (;;) {
    const position = { segment, offset: at, cipher };
    const header = readHeader(source, at, position);
    const record = header && readPayload(source, at, header, position);
    if (record === "altered") {
      const expected = "a record that was encrypted at this position";
      return { records, endOffset, provenOffset, tail: { kind: "damaged", offset: at, expected } };
    }
    if (header === undefined || record === undefined) {
      const what = header === undefined ? "a record header" : `${header.payloadBytes} bytes`;
      const tail = classifyTail(source, segment, { endOffset, at, what });
      return { records, endOffset, provenOffset, tail };
    }
    const next = at + bytesOf(header);
    batch.push(locate(record, at, next));
    at = next;
    if (!header.lastOfBatch) continue;
    records.push(...batch);
    batch = [];
    endOffset = at;
    provenOffset = header.durableBytes;
  }
}

/** The record without its data, at its place in the segment. */
export function locate(record: LogRecord, offset: number, endOffset: number): ScannedRecord {
  if (record.kind === "entry-group") {
    const { contents, index, term } = record;
    return { kind: "entry", index, term, count: contents.length, offset, endOffset };
  }
  if (record.kind !== "entry") return { ...record, offset };
  const { index, term } = record.entry;
  return { kind: "entry", index, term, offset, endOffset };
}

interface BadRecord {
  readonly endOffset: number;
  readonly at: number;
  readonly what: string;
}

function classifyTail(source: ByteView, segment: number, bad: BadRecord): SegmentTail {
  if (isZero(source.bytes, bad.endOffset)) return { kind: "clean" };
  if (wasDurable(source, segment, bad.at)) {
    const expected = `${bad.what} with the right checksum`;
    return { kind: "damaged", offset: bad.at, expected };
  }
  return { kind: "torn", offset: bad.at, found: `no ${bad.what} with the right checksum` };
}

/** Whether a later header proves that the segment was synced beyond `bad`. */
function wasDurable(source: ByteView, segment: number, bad: number): boolean {
  const lastOffset = source.bytes.length - RECORD_HEADER_BYTES;
  for (let offset = bad + RECORD_ALIGN_BYTES; offset <= lastOffset; offset += RECORD_ALIGN_BYTES) {
    const header = readHeader(source, offset, { segment, offset });
    if (header !== undefined && header.durableBytes > bad) return true;
  }
  return false;
}

function isZero(bytes: Uint8Array, from: number): boolean {
  for (let at = from; at < bytes.length; at++) if (bytes[at] !== 0) return false;
  return true;
}
