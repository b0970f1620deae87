/**
 * Headers of tar archives in the POSIX format (pax), as Docker reads and writes them. Archives of GNU
 * tar with long names are read, too.
 */
import { InvalidArgumentError } from "../errors/cluster-error.js";

export const BLOCK_BYTES = 512;

export type EntryKind = "directory" | "file" | "hard-link" | "symbolic-link";

export interface TarEntry {
  readonly path: string;
  readonly kind: EntryKind;
  /** Permissions. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Bytes of content; 0 unless it is a file. */
  readonly size: number;
  /** Seconds since 1970. */
  readonly mtime: number;
  /** The target of a link. */
  readonly target: string;
}

/** A header as it is in the archive. `path` and others may be replaced by records before it. */
export interface RawHeader extends Omit<TarEntry, "kind"> {
  /** One character: `0` a file, `x` pax records, `L` a long name … */
  readonly type: string;
}

const TYPES: Readonly<Record<EntryKind, string>> = {
  file: "0",
  "hard-link": "1",
  "symbolic-link": "2",
  directory: "5",
};

/** The place of a field in a header block. */
interface Field {
  readonly at: number;
  readonly bytes: number;
}

/** The fields of a ustar header that are used here, with the names that POSIX gives them. */
const FIELDS = {
  name: { at: 0, bytes: 100 },
  mode: { at: 100, bytes: 8 },
  uid: { at: 108, bytes: 8 },
  gid: { at: 116, bytes: 8 },
  size: { at: 124, bytes: 12 },
  mtime: { at: 136, bytes: 12 },
  chksum: { at: 148, bytes: 8 },
  typeflag: { at: 156, bytes: 1 },
  linkname: { at: 157, bytes: 100 },
  magic: { at: 257, bytes: 6 },
  version: { at: 263, bytes: 2 },
  prefix: { at: 345, bytes: 155 },
} satisfies Record<string, Field>;
const SPACE = 0x20;
const POSIX_MAGIC = "ustar\0";

/** The field of the size holds eleven octal digits. */
const SIZE_LIMIT = 8 ** 11;
/** The fields of the user and the group hold seven octal digits. */
const ID_LIMIT = 8 ** 7;

/** The header of an entry, with pax records before it where the old fields are too small. */
export function encodeHeader(entry: TarEntry): Buffer {
  const { gid, mtime, path, size, target, uid } = entry;
  const records = [
    ...(isShort(path) ? [] : [["path", path]]),
    ...(isShort(target) ? [] : [["linkpath", target]]),
    ...(size < SIZE_LIMIT ? [] : [["size", size]]),
    ...(uid < ID_LIMIT ? [] : [["uid", uid]]),
    ...(gid < ID_LIMIT ? [] : [["gid", gid]]),
  ].map(([key, value]) => encodeRecord(`${key}=${value}\n`));
  const header = encodeBlock({ ...entry, type: TYPES[entry.kind] });
  if (records.length === 0) return header;
  const content = Buffer.from(records.join(""));
  const pax = { ...entry, path: "PaxHeader", type: "x", size: content.length, target: "", mtime };
  return Buffer.concat([encodeBlock(pax), content, padding(content.length), header]);
}

/** Zeros up to the next block. */
export function padding(size: number): Buffer {
  return Buffer.alloc((BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES);
}

/**
 * @returns undefined for a block of zeros, which ends the archive
 * @throws InvalidArgumentError it is no header
 */
export function decodeHeader(block: Buffer): RawHeader | undefined {
  if (block.every((byte) => byte === 0)) return undefined;
  if (!hasValidChecksum(block)) throw new InvalidArgumentError("this is not a tar archive");
  const name = textOf(block, FIELDS.name);
  const prefix = textOf(block, FIELDS.prefix);
  // GNU tar uses the field of the prefix for times.
  const isPosix = bytesOf(block, FIELDS.magic).toString("latin1") === POSIX_MAGIC;
  return {
    path: isPosix && prefix !== "" ? `${prefix}/${name}` : name,
    type: textOf(block, FIELDS.typeflag) || "0",
    mode: numberOf(block, FIELDS.mode) & 0o7777,
    uid: numberOf(block, FIELDS.uid),
    gid: numberOf(block, FIELDS.gid),
    size: numberOf(block, FIELDS.size),
    mtime: numberOf(block, FIELDS.mtime),
    target: textOf(block, FIELDS.linkname),
  };
}

/** The sum of all bytes, with spaces in the place of the checksum itself. */
function hasValidChecksum(block: Buffer): boolean {
  const { at, bytes } = FIELDS.chksum;
  const sum = block.reduce(
    (total, byte, i) => total + (i >= at && i < at + bytes ? SPACE : byte),
    0,
  );
  return sum === numberOf(block, FIELDS.chksum);
}

/** @returns undefined for devices, pipes and unknown types */
export function kindOf(type: string): EntryKind | undefined {
  // Type 7 is a contiguous file, which POSIX lets readers treat as a regular one.
  if (type === "7") return "file";
  return (Object.keys(TYPES) as EntryKind[]).find((kind) => TYPES[kind] === type);
}

const LENGTH_DIGITS_MAX = 8;

/**
 * The records of a pax header: `LENGTH key=value\n`, with the length of the whole record.
 * @throws InvalidArgumentError
 */
export function decodeRecords(content: Buffer): Record<string, string> {
  const records: Record<string, string> = {};
  for (let at = 0; at < content.length;) {
    // Searching beyond the record would take quadratic time for many without an end.
    const [digits = ""] = /^\d*/.exec(content.toString("latin1", at, at + LENGTH_DIGITS_MAX)) ?? [];
    const record = content.subarray(at, at + Number(digits));
    const equals = record.indexOf("=");
    if (record[digits.length] !== SPACE || equals < 0)
      throw new InvalidArgumentError("the tar archive has an invalid pax header");
    const key = record.toString("utf8", digits.length + 1, equals);
    // Attributes are bytes, not text.
    const encoding = key.startsWith("SCHILY.xattr.") ? "latin1" : "utf8";
    records[key] = record.toString(encoding, equals + 1, Number(digits) - 1);
    at += record.length;
  }
  return records;
}

function isShort(text: string): boolean {
  // Other programs may read names in another encoding than UTF-8.
  return text.length < FIELDS.name.bytes && /^[\x20-\x7e]*$/.test(text);
}

/** The length counts its own digits. */
function encodeRecord(text: string): string {
  const bytes = Buffer.byteLength(text) + 1;
  const length = bytes + String(bytes + String(bytes).length).length;
  return `${length} ${text}`;
}

function encodeBlock(header: RawHeader): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  block.write(header.path, FIELDS.name.at, FIELDS.name.bytes);
  writeOctal(block, header.mode, FIELDS.mode);
  writeOctal(block, header.uid % ID_LIMIT, FIELDS.uid);
  writeOctal(block, header.gid % ID_LIMIT, FIELDS.gid);
  writeOctal(block, header.size % SIZE_LIMIT, FIELDS.size);
  writeOctal(block, Math.max(0, Math.floor(header.mtime)), FIELDS.mtime);
  block.write(header.type, FIELDS.typeflag.at);
  block.write(header.target, FIELDS.linkname.at, FIELDS.linkname.bytes);
  block.write(POSIX_MAGIC, FIELDS.magic.at);
  block.write("00", FIELDS.version.at);
  // The checksum is computed with spaces in its own place.
  bytesOf(block, FIELDS.chksum).fill(SPACE);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${sum.toString(8).padStart(6, "0")}\0 `, FIELDS.chksum.at);
  return block;
}

function writeOctal(block: Buffer, value: number, { at, bytes }: Field): void {
  block.write(value.toString(8).padStart(bytes - 1, "0"), at);
}

/** Reads the text up to the first zero. */
export function textAt(bytes: Buffer, start: number, length: number): string {
  const field = bytes.subarray(start, start + length);
  const end = field.indexOf(0);
  return field.toString("utf8", 0, end < 0 ? length : end);
}

function bytesOf(block: Buffer, { at, bytes }: Field): Buffer {
  return block.subarray(at, at + bytes);
}

function textOf(block: Buffer, { at, bytes }: Field): string {
  return textAt(block, at, bytes);
}

/** A number is written in octal digits. If it is too large, the first bit is set and it is big-endian. */
function numberOf(block: Buffer, field: Field): number {
  const [first = 0, ...rest] = bytesOf(block, field);
  if ((first & 0x80) === 0) return Number.parseInt(textOf(block, field).trim() || "0", 8);
  return rest.reduce((value, byte) => value * 256 + byte, first & 0x7f);
}
