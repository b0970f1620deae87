/**
 * What the headers of log segments and snapshots have in common, in every format: eight letters, the
 * format (u32) after them, and the CRC-32C of all preceding bytes at the end. So a file of a later
 * release can be distinguished from a damaged one.
 */
import { crc32c } from "./crc32c.js";

/** The header of one kind of file. */
export interface HeaderLayout<Header> {
  readonly letters: string;
  readonly bytes: number;
  /** Reads the fields of each format that a release has written. Never remove one. */
  readonly formats: ReadonlyMap<number, (fields: DataView) => Header>;
}

export type HeaderProblem =
  | { readonly problem: "damaged"; readonly expected: string }
  /** A later release wrote the file; this one reads up to `newest`. */
  | { readonly problem: "later-format"; readonly format: number; readonly newest: number };

const CRC_BYTES = 4;
const FORMAT_AT = 8;

/** @returns a header with letters and format; `sealHeader` must follow once the fields are set. */
export function beginHeader(
  { letters, bytes }: HeaderLayout<unknown>,
  format: number,
): { readonly header: Uint8Array; readonly fields: DataView } {
  const header = new Uint8Array(bytes);
  const fields = new DataView(header.buffer);
  header.set(codesOf(letters), 0);
  fields.setUint32(FORMAT_AT, format, true);
  return { header, fields };
}

export function sealHeader(header: Uint8Array): Uint8Array {
  const end = header.length - CRC_BYTES;
  new DataView(header.buffer).setUint32(end, crc32c(header, 0, end), true);
  return header;
}

export function readFileHeader<Header extends object>(
  bytes: Uint8Array,
  { letters, bytes: length, formats }: HeaderLayout<Header>,
): Header | HeaderProblem {
  if (bytes.length < length) return damaged(`a header of ${length} bytes`);
  if (codesOf(letters).some((code, i) => bytes[i] !== code)) {
    return damaged(`a header that begins with "${letters}"`);
  }
  const fields = new DataView(bytes.buffer, bytes.byteOffset, length);
  const end = length - CRC_BYTES;
  if (fields.getUint32(end, true) !== crc32c(bytes, 0, end)) {
    return damaged("a header that fits its checksum");
  }
  const format = fields.getUint32(FORMAT_AT, true);
  const read = formats.get(format);
  if (read !== undefined) return read(fields);
  const newest = Math.max(...formats.keys());
  return format > newest
    ? { problem: "later-format", format, newest }
    : damaged(`a format from ${Math.min(...formats.keys())} to ${newest}, not ${format}`);
}

function codesOf(letters: string): number[] {
  return Array.from(letters, (letter) => letter.charCodeAt(0));
}

function damaged(expected: string): HeaderProblem {
  return { problem: "damaged", expected };
}
