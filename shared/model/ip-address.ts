/**
 * Arithmetic on IPv4 and IPv6 addresses and subnets. Addresses are formatted in their shortest
 * form.
 */
import ipaddr from "ipaddr.js";

export interface IpRange {
  readonly family: "ipv4" | "ipv6";
  readonly first: bigint;
  readonly last: bigint;
  /** Prefix length. */
  readonly bits: number;
}

const WIDTH_BITS = { ipv4: 32, ipv6: 128 } as const;
const BITS_PER_BYTE = 8n;
const BYTE_MAX = 0xffn;

/** Undefined if `cidr` is invalid. Host bits are ignored. */
export function parseRange(cidr: string): IpRange | undefined {
  const parser = parserOf(cidr);
  if (!parser.isValidCIDR(cidr)) return undefined;
  const [address, bits] = parser.parseCIDR(cidr);
  const family = address.kind();
  const size = 1n << BigInt(WIDTH_BITS[family] - bits);
  const first = (valueOf(address) / size) * size;
  return { family, first, last: first + size - 1n, bits };
}

/**
 * Parsed subnets are cached, because each new network is compared with the subnets of all others,
 * and with the addresses of all hosts.
 */
const parsedRanges = new Map<string, IpRange>();
const PARSED_RANGES_MAX = 20_000;

/** The same as `parseRange`, for a text that will be read again. */
export function parseStoredRange(cidr: string): IpRange | undefined {
  const known = parsedRanges.get(cidr);
  if (known !== undefined) return known;
  if (parsedRanges.size >= PARSED_RANGES_MAX) parsedRanges.clear();
  const range = parseRange(cidr);
  if (range !== undefined) parsedRanges.set(cidr, range);
  return range;
}

/** @param cidr a valid subnet, such as any from the store */
export function rangeOf(cidr: string): IpRange {
  const range = parseStoredRange(cidr);
  if (range === undefined) throw new TypeError(`${cidr} is not a subnet`);
  return range;
}

/**
 * The subnet that contains only this address, in CIDR notation; undefined if the address is
 * invalid.
 */
export function rangeOfAddress(address: string): string | undefined {
  if (!ipaddr.isValid(address)) return undefined;
  return `${address}/${WIDTH_BITS[ipaddr.parse(address).kind()]}`;
}

/** The shortest form, in which the kernel lists addresses; anything but an address stays as it is. */
export function canonicalAddress(text: string): string {
  return ipaddr.isValid(text) ? ipaddr.parse(text).toString() : text;
}

/** @param address must be valid, as any address from the store is */
export function addressBytes(address: string): Uint8Array {
  return Uint8Array.from(parserOf(address).parse(address).toByteArray());
}

/** @param bytes are the 4 bytes of IPv4, or the 16 of IPv6 */
export function addressOfBytes(bytes: Uint8Array): string {
  return bytes.length === 4 ? bytes.join(".") : ipaddr.fromByteArray([...bytes]).toString();
}

/** Undefined if `address` is invalid or not in the range. */
export function offsetIn(range: IpRange, address: string): bigint | undefined {
  const parsed = parseAddress(address);
  if (parsed?.kind() !== range.family) return undefined;
  const value = valueOf(parsed);
  return value >= range.first && value <= range.last ? value - range.first : undefined;
}

export function addressAt(range: IpRange, offset: bigint): string {
  const bytes: number[] = [];
  let rest = range.first + offset;
  for (let left = WIDTH_BITS[range.family]; left > 0; left -= Number(BITS_PER_BYTE)) {
    bytes.unshift(Number(rest & BYTE_MAX));
    rest >>= BITS_PER_BYTE;
  }
  return ipaddr.fromByteArray(bytes).toString();
}

export function formatRange(range: IpRange): string {
  return `${addressAt(range, 0n)}/${range.bits}`;
}

export function overlaps(a: IpRange, b: IpRange): boolean {
  return a.family === b.family && a.first <= b.last && b.first <= a.last;
}

/**
 * Chooses the parser by the colon, because the library's own choice reads the text three times, and
 * may cost an exception.
 */
function parserOf(text: string): typeof ipaddr.IPv4 | typeof ipaddr.IPv6 {
  return text.includes(":") ? ipaddr.IPv6 : ipaddr.IPv4;
}

function parseAddress(text: string): ipaddr.IPv4 | ipaddr.IPv6 | undefined {
  try {
    return parserOf(text).parse(text);
  } catch {
    return undefined; // it is no address
  }
}

function valueOf(address: ipaddr.IPv4 | ipaddr.IPv6): bigint {
  return address.toByteArray().reduce((sum, byte) => (sum << BITS_PER_BYTE) | BigInt(byte), 0n);
}

const SPECIAL_RANGES = [
  "broadcast",
  "ipv4Mapped",
  "linkLocal",
  "loopback",
  "multicast",
  "unspecified",
];

/** Whether other hosts can reach a host at this address, which must be in a usual notation. */
export function isHostAddress(text: string): boolean {
  const isValid =
    ipaddr.IPv4.isValidFourPartDecimal(text) ||
    (/^[\da-f:]+$/i.test(text) && ipaddr.IPv6.isValid(text));
  return isValid && !SPECIAL_RANGES.includes(ipaddr.parse(text).range());
}
