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

const NLM_F_REQUEST = 0x1;
const NLA_F_NESTED = 0x8000;
const NLA_TYPE_MASK = 0x3fff;
const NLMSG_ERROR = 2;
const NLMSG_DONE = 3;
/** The offsets of the fields of `struct nlmsghdr` and `struct nlattr`. */
const NLMSGHDR = { len: 0, type: 4, flags: 6 } as const;
const NLATTR = { len: 0, type: 2 } as const;
const MESSAGE_HEADER_BYTES = 16;
const ATTRIBUTE_HEADER_BYTES = 4;

export function message(type: number, flags: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = joined(parts, MESSAGE_HEADER_BYTES);
  const header = viewOf(bytes);
  header.setUint32(NLMSGHDR.len, bytes.length, true);
  header.setUint16(NLMSGHDR.type, type, true);
  header.setUint16(NLMSGHDR.flags, flags | NLM_F_REQUEST, true);
  return bytes;
}

export function attribute(type: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const bytes = joined(parts, ATTRIBUTE_HEADER_BYTES);
  const length = parts.reduce((sum, part) => sum + part.length, ATTRIBUTE_HEADER_BYTES);
  bytes.set([length & 0xff, length >> 8, type & 0xff, type >> 8]);
  return bytes;
}

export function nested(type: number, ...attributes: readonly Uint8Array[]): Uint8Array {
  return attribute(type | NLA_F_NESTED, ...attributes);
}

/**
 * Concatenates the parts after `headerBytes` free bytes, and pads the result to a multiple of four.
 */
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

/** Encodes a string with a terminating zero. */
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
  /** The messages, without their headers. */
  readonly payloads: readonly Uint8Array[];
  /** The error number, or 0 for success. It is absent until the kernel has ended its answer. */
  readonly errno?: number;
}

export function parseReplies(datagram: Uint8Array): Replies {
  const view: DataView = viewOf(datagram);
  const payloads: Uint8Array[] = [];
  for (let at = 0; at < datagram.length;) {
    const length = view.getUint32(at + NLMSGHDR.len, true);
    const type = view.getUint16(at + NLMSGHDR.type, true);
    if (type === NLMSG_ERROR || type === NLMSG_DONE)
      return { payloads, errno: Math.abs(view.getInt32(at + MESSAGE_HEADER_BYTES, true)) };
    payloads.push(datagram.subarray(at + MESSAGE_HEADER_BYTES, at + length));
    at += aligned(length);
  }
  return { payloads };
}

/** Parses the attributes after `headerBytes`, in their order. A type may occur several times. */
export function attributeList(
  bytes: Uint8Array | undefined,
  headerBytes = 0,
): [number, Uint8Array][] {
  if (bytes === undefined) return [];
  const view: DataView = viewOf(bytes);
  const found: [number, Uint8Array][] = [];
  for (let at = headerBytes; at + ATTRIBUTE_HEADER_BYTES <= bytes.length;) {
    const length = Math.max(ATTRIBUTE_HEADER_BYTES, view.getUint16(at + NLATTR.len, true));
    const type = view.getUint16(at + NLATTR.type, true) & NLA_TYPE_MASK;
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
