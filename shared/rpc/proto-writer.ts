/**
 * Encodes protobuf messages directly into a buffer. protobufjs allocates a small object per field,
 * which made a change of a task ten times as expensive and `bench schedule` a third slower. Decoding
 * uses protobufjs, and tests compare the output of both.
 */
import { KIB } from "../core/bytes.js";
import { assert, AssertionError } from "../errors/assert.js";

const FIRST_BYTES = 4 * KIB;

const VARINT = 0;
const FIXED64 = 1;
const LENGTH_DELIMITED = 2;

/**
 * Lengths of nested messages always have this many bytes, so that the content need not be moved
 * once the length is known.
 */
const LENGTH_BYTES = 3;
const LENGTH_MAX = 2 ** (7 * LENGTH_BYTES) - 1;
/** Messages that may have megabytes get this many bytes for their length. */
const LONG_LENGTH_BYTES = 4;
const LONG_LENGTH_MAX = 2 ** (7 * LONG_LENGTH_BYTES) - 1;

/** A lone surrogate, such as truncation may leave; UTF-8 cannot represent it. */
const HALF_CHARACTER = /\p{Surrogate}/u;

/** Strings up to this length are encoded in a loop, longer ones by the engine. */
const SHORT_TEXT = 80;

export class ProtoWriter {
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  #length = 0;
  #exact = true;
  #format = 1;

  /** The newest format of the state that a written field needs (`state-format.ts`). */
  get format(): number {
    return this.#format;
  }

  raiseFormat(format: number): void {
    this.#format = Math.max(this.#format, format);
  }

  /**
   * Whether decoding returns an equal object: not if a string contained a lone surrogate, or an
   * optional list was empty instead of absent.
   */
  get exact(): boolean {
    return this.#exact;
  }

  markInexact(): void {
    this.#exact = false;
  }

  get length(): number {
    return this.#length;
  }

  /** Returns a copy of the written bytes; the writer can then be reused. */
  take(): Uint8Array {
    const taken = Uint8Array.prototype.slice.call(this.#bytes, 0, this.#length);
    this.reset();
    return taken;
  }

  /** A view of the bytes from `start` on, valid until the next write. */
  since(start: number): Uint8Array {
    return this.#bytes.subarray(start, this.#length);
  }

  reset(): void {
    this.#length = 0;
    this.#exact = true;
    this.#format = 1;
  }

  /** `uint32`, `uint64` and enums: integers from 0 to 2^53. Zero is omitted, as in proto3. */
  uint(field: number, value: number): void {
    if (value !== 0) this.presentUint(field, value);
  }

  /** `repeated uint32`, and `optional`: written also when 0. */
  presentUint(field: number, value: number): void {
    if (value < 0 || !Number.isSafeInteger(value)) refuse(field, value);
    this.#tag(field, VARINT);
    this.#varint(value);
  }

  /** `optional sint32`: written also when 0. */
  sint(field: number, value: number): void {
    if (value !== (value | 0)) refuse(field, value);
    this.#tag(field, VARINT);
    this.#varint(((value << 1) ^ (value >> 31)) >>> 0);
  }

  double(field: number, value: number): void {
    if (value !== 0) this.presentDouble(field, value);
  }

  /** `optional double`: written also when 0. */
  presentDouble(field: number, value: number): void {
    this.#tag(field, FIXED64);
    this.#reserve(8);
    this.#length = this.#bytes.writeDoubleLE(value, this.#length);
  }

  /** `repeated double`, packed. */
  doubles(field: number, values: readonly number[]): void {
    if (values.length === 0) return;
    this.#tag(field, LENGTH_DELIMITED);
    this.#varint(values.length * 8);
    this.#reserve(values.length * 8);
    for (const value of values) this.#length = this.#bytes.writeDoubleLE(value, this.#length);
  }

  text(field: number, value: string): void {
    if (value !== "") this.presentText(field, value);
  }

  /** `optional string`: written also when empty. */
  presentText(field: number, value: string): void {
    this.#tag(field, LENGTH_DELIMITED);
    if (value.length <= SHORT_TEXT && this.#shortAscii(value)) return;
    if (HALF_CHARACTER.test(value)) this.#exact = false;
    const bytes = Buffer.byteLength(value);
    this.#varint(bytes);
    this.#reserve(bytes);
    this.#length += this.#bytes.write(value, this.#length);
  }

  /** A message that is already encoded. */
  message(field: number, encoded: Uint8Array): void {
    this.bytes(field, encoded);
  }

  /** `repeated bytes`: written also when empty. */
  bytes(field: number, value: Uint8Array): void {
    this.#tag(field, LENGTH_DELIMITED);
    this.#varint(value.length);
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** Begins a nested message. @returns the position to pass to `end` */
  begin(field: number): number {
    this.#tag(field, LENGTH_DELIMITED);
    this.#reserve(LENGTH_BYTES);
    this.#length += LENGTH_BYTES;
    return this.#length;
  }

  end(begun: number): void {
    const length = this.#length - begun;
    assert(length <= LENGTH_MAX, "a nested message is longer than its length can say");
    // A varint may be padded: protobuf allows continuation bytes without content.
    this.#bytes[begun - 3] = (length & 0x7f) | 0x80;
    this.#bytes[begun - 2] = ((length >>> 7) & 0x7f) | 0x80;
    this.#bytes[begun - 1] = length >>> 14;
  }

  /** Works like `begin`, for up to 256 MiB. @returns the position to pass to `endLong` */
  beginLong(field: number): number {
    this.#tag(field, LENGTH_DELIMITED);
    this.#reserve(LONG_LENGTH_BYTES);
    this.#length += LONG_LENGTH_BYTES;
    return this.#length;
  }

  endLong(begun: number): void {
    const length = this.#length - begun;
    assert(length <= LONG_LENGTH_MAX, "a nested message is longer than its length can say");
    this.#bytes[begun - 4] = (length & 0x7f) | 0x80;
    this.#bytes[begun - 3] = ((length >>> 7) & 0x7f) | 0x80;
    this.#bytes[begun - 2] = ((length >>> 14) & 0x7f) | 0x80;
    this.#bytes[begun - 1] = length >>> 21;
  }

  #shortAscii(value: string): boolean {
    this.#reserve(value.length + 1);
    const start = this.#length + 1;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) return false;
      this.#bytes[start + i] = code;
    }
    this.#bytes[this.#length] = value.length;
    this.#length = start + value.length;
    return true;
  }

  #tag(field: number, wireType: number): void {
    this.#varint((field << 3) | wireType);
  }

  #varint(value: number): void {
    this.#reserve(8);
    let rest = value;
    while (rest > 0x7f) {
      this.#bytes[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#length++] = rest;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2));
    this.#bytes.copy(grown, 0, 0, this.#length);
    this.#bytes = grown;
  }
}

/** A separate function, so that the message is only built on failure. */
function refuse(field: number, value: number): never {
  throw new AssertionError(`${value} cannot be in field ${field}`);
}
