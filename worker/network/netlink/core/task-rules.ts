/**
 * The nftables tables of a task's namespace, and their rules as expressions of the kernel, which `nft`
 * would compile from text. `nft --debug=netlink` shows those of any rule. The numbers are from
 * `linux/netfilter/nf_tables.h`.
 */
import { addressBytes } from "../../../../shared/model/ip-address.js";
import type { Elements, Family, Table } from "../../kernel/core/table-changes.js";
import { attribute, bigEndian32, nested, text, uint32 } from "./netlink.js";

export type TaskTable = Table<TaskSet, TaskChain>;

export interface TaskSet {
  /** The second kind of key is written `10.0.0.2 . 0`. */
  readonly key: "address" | "address . mark";
  /** Only a map has values. A verdict is written `goto CHAIN`. */
  readonly value?: "address" | "verdict";
  readonly elements: Elements;
}

export interface TaskChain {
  /** With it, the chain gets the packets that the task sends. */
  readonly output?: { readonly type: "filter" | "nat"; readonly priority: number };
  readonly rules: readonly Rule[];
}

export type Rule = readonly Statement[];

/** Each is named by its words in `nft list`. */
type Statement =
  | { readonly kind: "ct state new" | "reject" | "reject with tcp reset" }
  | { readonly kind: "meta l4proto"; readonly protocol: keyof typeof PROTOCOLS }
  | { readonly kind: "daddr"; readonly address: string }
  | {
      readonly kind: "daddr @" | "daddr vmap @" | "dnat to daddr . ct mark map @";
      readonly set: string;
    }
  | { readonly kind: "dport" | "redirect to"; readonly port: number }
  | { readonly kind: "ct mark set numgen random mod"; readonly count: number };

export const FAMILIES = {
  ip: { number: 2, addressBytes: 4, destinationOffset: 16, portUnreachable: 3 },
  ip6: { number: 10, addressBytes: 16, destinationOffset: 24, portUnreachable: 4 },
} as const;

const PROTOCOLS = { tcp: 6, udp: 17 } as const;
/** All expressions pass their values in this register, which has 16 bytes. */
const REGISTER = 1;
/** The register that follows an address in the first one. */
const AFTER_ADDRESS = { ip: 9, ip6: 2 } as const;
const VERDICT_REGISTER = 0;
const [NETWORK_HEADER, TRANSPORT_HEADER] = [1, 2];
const [CT_STATE, CT_MARK, STATE_NEW] = [0, 3, 8];
const META_L4PROTO = 16;
const [EQUAL, NOT_EQUAL] = [0, 1];
const [ICMP_UNREACHABLE, TCP_RESET] = [0, 1];
const [RANDOM, DNAT] = [1, 1];

/** @returns the elements of the rule's list of expressions */
export function expressionsOf(rule: Rule, family: Family): Uint8Array[] {
  return rule.flatMap((statement) => compile(statement, family));
}

function compile(statement: Statement, family: Family): Uint8Array[] {
  const { addressBytes: length, destinationOffset, number, portUnreachable } = FAMILIES[family];
  const destination = payload(NETWORK_HEADER, destinationOffset, length);
  switch (statement.kind) {
    case "ct state new":
      return [loadConntrack(CT_STATE, REGISTER), mask(STATE_NEW), compare(NOT_EQUAL, uint32(0))];
    case "meta l4proto":
      return [loadMeta(META_L4PROTO), compare(EQUAL, Uint8Array.of(PROTOCOLS[statement.protocol]))];
    case "daddr":
      return [destination, compare(EQUAL, addressBytes(statement.address))];
    case "dport":
      return [payload(TRANSPORT_HEADER, 2, 2), compare(EQUAL, portBytes(statement.port))];
    case "daddr @":
      return [destination, lookUp(statement.set, undefined)];
    case "daddr vmap @":
      return [destination, lookUp(statement.set, VERDICT_REGISTER)];
    case "ct mark set numgen random mod":
      return [randomBelow(statement.count), storeConntrack(CT_MARK)];
    case "dnat to daddr . ct mark map @": {
      const key = [destination, loadConntrack(CT_MARK, AFTER_ADDRESS[family])];
      return [...key, lookUp(statement.set, REGISTER), translateDestination(number)];
    }
    case "redirect to":
      return [immediate(portBytes(statement.port)), expression("redir", { 1: REGISTER })];
    case "reject":
      return [expression("reject", { 1: ICMP_UNREACHABLE, 2: Uint8Array.of(portUnreachable) })];
    case "reject with tcp reset":
      return [expression("reject", { 1: TCP_RESET })];
  }
}

function payload(header: number, offset: number, length: number): Uint8Array {
  return expression("payload", { 1: REGISTER, 2: header, 3: offset, 4: length });
}

function loadMeta(key: number): Uint8Array {
  return expression("meta", { 1: REGISTER, 2: key });
}

function loadConntrack(key: number, register: number): Uint8Array {
  return expression("ct", { 1: register, 2: key });
}

function storeConntrack(key: number): Uint8Array {
  return expression("ct", { 2: key, 4: REGISTER });
}

function mask(bits: number): Uint8Array {
  const [and, xor] = [data(uint32(bits)), data(uint32(0))];
  return expression("bitwise", { 1: REGISTER, 2: REGISTER, 3: 4, 4: and, 5: xor });
}

function compare(operator: number, value: Uint8Array): Uint8Array {
  return expression("cmp", { 1: REGISTER, 2: operator, 3: data(value) });
}

function lookUp(set: string, result: number | undefined): Uint8Array {
  return expression("lookup", {
    1: text(set),
    2: REGISTER,
    ...(result !== undefined && { 3: result }),
  });
}

function randomBelow(count: number): Uint8Array {
  return expression("numgen", { 1: REGISTER, 2: count, 3: RANDOM });
}

function translateDestination(family: number): Uint8Array {
  return expression("nat", { 1: DNAT, 2: family, 3: REGISTER });
}

function immediate(value: Uint8Array): Uint8Array {
  return expression("immediate", { 1: REGISTER, 2: data(value) });
}

/** The fields of an object of nf_tables by their numbers. An array is a nested attribute. */
export type Fields = Readonly<Record<number, number | Uint8Array | Uint8Array[]>>;

export function fieldAttributes(fields: Fields): Uint8Array[] {
  return Object.entries(fields).map(([type, value]) => {
    if (Array.isArray(value)) return nested(Number(type), ...value);
    return attribute(Number(type), typeof value === "number" ? bigEndian32(value) : value);
  });
}

/** A constant, as opposed to a verdict. */
export function data(value: Uint8Array): Uint8Array[] {
  return [attribute(1, value)];
}

function expression(name: string, fields: Fields): Uint8Array {
  return nested(1, ...fieldAttributes({ 1: text(name), 2: fieldAttributes(fields) }));
}

function portBytes(port: number): Uint8Array {
  return Uint8Array.of(port >> 8, port);
}
