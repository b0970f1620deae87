/**
 * Encodes DNS responses. Names are compressed (RFC 1035 §4.1.4), so that thirty addresses fit into
 * the 512 bytes allowed without EDNS. A response that does not fit is truncated with the TC flag
 * set (RFC 2181 §9) and is complete over TCP (RFC 7766); resolvers that ignore TC use the partial
 * answer.
 */
import { isIPv6 } from "node:net";

import * as packets from "dns-packet";
import ipaddr from "ipaddr.js";

import type { Transport } from "./dns-forward.js";

/** UDP payload size without EDNS (RFC 1035 §4.2.1), and the largest sent. */
const UDP_BYTES = { least: 512, most: 1_232 } as const;
/** Limit of the two-byte length prefix. */
const TCP_BYTES = 65_535;

export const RCODE = { ok: 0, formatError: 1, serverFailure: 2, nameError: 3 } as const;
const FLAGS = {
  recursionDesired: 1 << 8,
  recursionAvailable: 1 << 7,
  authoritative: 1 << 10,
  truncated: 1 << 9,
} as const;

const FLAGS_AT = 2;
const ANSWER_COUNT_AT = 6;
const ADDITIONAL_COUNT_AT = 10;
/** Compression pointer to the question's name, which follows the 12-byte header. */
const TO_QUESTION = 0xc00c;
const TYPE = { A: 1, AAAA: 28, OPT: 41 } as const;
const CLASS_INTERNET = 1;
const RECORD_HEAD_BYTES = 12;

export interface ResponseContent {
  readonly rcode: number;
  readonly addresses?: readonly string[];
  readonly otherRecords?: readonly packets.Answer[];
}

export function encodeResponse(
  query: packets.DecodedPacket,
  transport: Transport,
  { rcode, addresses = [], otherRecords = [] }: ResponseContent,
): Buffer {
  const flags =
    FLAGS.recursionAvailable |
    FLAGS.authoritative |
    ((query.flags ?? 0) & FLAGS.recursionDesired) |
    rcode;
  const questions = query.questions?.slice(0, 1) ?? [];
  const packet = { type: "response", id: query.id ?? 0, flags, questions } as const;
  const limit = transport === "tcp" ? TCP_BYTES : udpLimit(query);
  const options = optionsFor(query);
  const head = packets.encode({ ...packet, answers: [...otherRecords] });
  const records = addresses.map(addressRecord);
  const fitting = firstWithin(records, limit - head.length - options.length);
  const message = Buffer.concat([head, ...fitting, options]);
  message.writeUInt16BE(otherRecords.length + fitting.length, ANSWER_COUNT_AT);
  if (options.length > 0) message.writeUInt16BE(1, ADDITIONAL_COUNT_AT);
  if (fitting.length < records.length)
    message.writeUInt16BE(message.readUInt16BE(FLAGS_AT) | FLAGS.truncated, FLAGS_AT);
  return message;
}

function firstWithin(records: readonly Buffer[], bytes: number): readonly Buffer[] {
  let left = bytes;
  const end = records.findIndex((record) => (left -= record.length) < 0);
  return end === -1 ? records : records.slice(0, end);
}

/** TTL 0: clients must not cache it. */
function addressRecord(address: string): Buffer {
  const bytes = isIPv6(address) ? ipv6Bytes(address) : Buffer.from(address.split(".").map(Number));
  const head = Buffer.alloc(RECORD_HEAD_BYTES);
  head.writeUInt16BE(TO_QUESTION, 0);
  head.writeUInt16BE(isIPv6(address) ? TYPE.AAAA : TYPE.A, 2);
  head.writeUInt16BE(CLASS_INTERNET, 4);
  head.writeUInt16BE(bytes.length, RECORD_HEAD_BYTES - 2);
  return Buffer.concat([head, bytes]);
}

function ipv6Bytes(address: string): Buffer {
  return Buffer.from(ipaddr.parse(address).toByteArray());
}

function udpLimit(query: packets.DecodedPacket): number {
  const requested = optionsOf(query)?.udpPayloadSize ?? UDP_BYTES.least;
  return Math.min(Math.max(requested, UDP_BYTES.least), UDP_BYTES.most);
}

/** A query with an OPT record gets one in the response (RFC 6891 §6.1.1). */
function optionsFor(query: packets.DecodedPacket): Buffer {
  if (optionsOf(query) === undefined) return Buffer.alloc(0);
  // Root name, type OPT, our UDP payload size; no flags, no options.
  return Buffer.from([
    0,
    0,
    TYPE.OPT,
    UDP_BYTES.most >> 8,
    UDP_BYTES.most & 0xff,
    0,
    0,
    0,
    0,
    0,
    0,
  ]);
}

function optionsOf({ additionals = [] }: packets.DecodedPacket): packets.OptAnswer | undefined {
  return additionals.find(({ type }) => type === "OPT") as packets.OptAnswer | undefined;
}
