/** The messages and attributes of netlink(7). All supported processors are little-endian. */

/** The flags of requests, from `linux/netlink.h`. */
export const FLAGS = {
  acknowledge: 0x4,
  replace: 0x100,
  exclusive: 0x200,
  dump: 0x300,
  create: 0x400,
  append: 0x800,
} as const;

const REQUEST = 0x1;
const NESTED = 0x8000;
const TYPE_MASK = 0x3fff;
const [ERROR, DONE] = [2, 3];
const [MESSAGE_HEADER_BYTES, ATTRIBUTE_HEADER_BYTES] = [16, 4];

export function message(type: number, flags: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = joined(parts, MESSAGE_HEADER_BYTES);
  const header = viewOf(bytes);
  header.setUint32(0, bytes.length, true);
  header.setUint16(4, type, true);
  header.setUint16(6, flags | REQUEST, true);
  return bytes;
}

export function attribute(type: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = joined(parts, ATTRIBUTE_HEADER_BYTES);
  const length = parts.reduce((sum, part) => sum + part.length, ATTRIBUTE_HEADER_BYTES);
  bytes.set([length & 0xff, length >> 8, type & 0xff, type >> 8]);
  return bytes;
}

export function nested(type: number, ...attributes: readonly Uint8Array[]): Uint8Array {
  return attribute(type | NESTED, ...attributes);
}

/** The result is padded to a multiple of four bytes. @param headerBytes are left free at its start */
export function joined(parts: readonly Uint8Array[], headerBytes = 0): Uint8Array {
  const bytes = new Uint8Array(
    aligned(parts.reduce((sum, part) => sum + part.length, headerBytes)),
  );
  let at = headerBytes;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

export function uint32(value: number): Uint8Array {
  return Uint8Array.of(value, value >> 8, value >> 16, value >> 24);
}

export function bigEndian32(value: number): Uint8Array {
  return uint32(value).reverse();
}

/** @param ascii gets a terminating zero */
export function text(ascii: string): Uint8Array {
  return Uint8Array.from(`${ascii}\0`, (character) => character.charCodeAt(0));
}

export function textOf(bytes: Uint8Array | undefined): string {
  return String.fromCharCode(...(bytes?.subarray(0, bytes.indexOf(0)) ?? []));
}

export function viewOf({ buffer, byteLength, byteOffset }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

export interface Replies {
  /** Without their headers. */
  readonly payloads: readonly Uint8Array[];
  /** Present once the kernel has ended its answer; 0 for success. */
  readonly errno?: number;
}

export function parseReplies(datagram: Uint8Array): Replies {
  const [view, payloads]: [DataView, Uint8Array[]] = [viewOf(datagram), []];
  for (let at = 0; at < datagram.length;) {
    const [length, type] = [view.getUint32(at, true), view.getUint16(at + 4, true)];
    if (type === ERROR || type === DONE)
      return { payloads, errno: Math.abs(view.getInt32(at + MESSAGE_HEADER_BYTES, true)) };
    payloads.push(datagram.subarray(at + MESSAGE_HEADER_BYTES, at + length));
    at += aligned(length);
  }
  return { payloads };
}

/** A list has many attributes of the same type. @param headerBytes are skipped */
export function attributeList(
  bytes: Uint8Array | undefined,
  headerBytes = 0,
): [number, Uint8Array][] {
  if (bytes === undefined) return [];
  const [view, found]: [DataView, [number, Uint8Array][]] = [viewOf(bytes), []];
  for (let at = headerBytes; at + ATTRIBUTE_HEADER_BYTES <= bytes.length;) {
    const length = Math.max(ATTRIBUTE_HEADER_BYTES, view.getUint16(at, true));
    const type = view.getUint16(at + 2, true) & TYPE_MASK;
    found.push([type, bytes.subarray(at + ATTRIBUTE_HEADER_BYTES, at + length)]);
    at += aligned(length);
  }
  return found;
}

export function attributesOf(
  bytes: Uint8Array | undefined,
  headerBytes = 0,
): Map<number, Uint8Array> {
  return new Map(attributeList(bytes, headerBytes));
}

function aligned(length: number): number {
  return (length + 3) & ~3;
}
