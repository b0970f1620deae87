/**
 * The header and the file name of a log segment. A segment gets its name only once its header is
 * durable, so a bad header under such a name always means damage.
 *
 * ```
 *  0  8 bytes  "skep-log"
 *  8  u32      format: 1 since release 0.1.0, 2 if the records are encrypted
 * 12  u64      segment number, consecutive
 * 20  u64      index of the next entry when the segment was created
 * 28  u64      term of the entry before it
 * 36  u64      end of the previous segment, all of it durable; 0 for the first
 * 44  u32      CRC-32C of all preceding bytes
 * ```
 *
 * In format 2 the reference to the key follows (`../../encryption/disk-encryption.ts`).
 */
import {
  beginHeader,
  type HeaderLayout,
  type HeaderProblem,
  readFileHeader,
  sealHeader,
} from "../../files/core/file-header.js";
import { getUint64, setUint64 } from "./record.js";

export interface SegmentHeader {
  readonly segment: number;
  readonly firstIndex: number;
  readonly previousTerm: number;
  readonly previousEndBytes: number;
  readonly content: "plain" | "encrypted";
}

export const SEGMENT_HEADER_BYTES = 48;
/**
 * There is a new format for every change of the header or of the record layout. Each segment has
 * the lowest that can express it, so that earlier releases read what needs no encryption.
 */
const FORMAT = { plain: 1, encrypted: 2 } as const;
const LAYOUT: HeaderLayout<SegmentHeader> = {
  letters: "skep-log",
  bytes: SEGMENT_HEADER_BYTES,
  formats: new Map([
    [FORMAT.plain, (fields) => readFields(fields, "plain")],
    [FORMAT.encrypted, (fields) => readFields(fields, "encrypted")],
  ]),
};

const NAME = /^log-(\d{10})-(\d{16})$/;

export function segmentName(header: Pick<SegmentHeader, "segment" | "firstIndex">): string {
  const number = String(header.segment).padStart(10, "0");
  return `log-${number}-${String(header.firstIndex).padStart(16, "0")}`;
}

/** @returns undefined if it is not a segment's name. */
export function parseSegmentName(
  name: string,
): Pick<SegmentHeader, "segment" | "firstIndex"> | undefined {
  const [, segment, firstIndex] = NAME.exec(name) ?? [];
  if (segment === undefined || firstIndex === undefined) return undefined;
  return { segment: Number(segment), firstIndex: Number(firstIndex) };
}

export function encodeSegmentHeader(segment: SegmentHeader): Uint8Array {
  const { header, fields } = beginHeader(LAYOUT, FORMAT[segment.content]);
  setUint64(fields, 12, segment.segment);
  setUint64(fields, 20, segment.firstIndex);
  setUint64(fields, 28, segment.previousTerm);
  setUint64(fields, 36, segment.previousEndBytes);
  return sealHeader(header);
}

export function decodeSegmentHeader(bytes: Uint8Array): SegmentHeader | HeaderProblem {
  return readFileHeader(bytes, LAYOUT);
}

function readFields(fields: DataView, content: SegmentHeader["content"]): SegmentHeader {
  return {
    content,
    segment: getUint64(fields, 12),
    firstIndex: getUint64(fields, 20),
    previousTerm: getUint64(fields, 28),
    previousEndBytes: getUint64(fields, 36),
  };
}
