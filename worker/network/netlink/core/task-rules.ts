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
  /** If this is set, the chain is hooked to the packets that the task sends. */
  readonly output?: { readonly type: "filter" | "nat"; readonly priority: number };
  readonly rules: readonly Rule[];
}

export type Rule = readonly Statement[];

/** Each statement is named by its words in `nft list`. */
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
/** The register that begins right after an address in `REGISTER`: `NFT_REG32_01` or `NFT_REG_2`. */
const AFTER_ADDRESS = { ip: 9, ip6: 2 } as const;
const NFT_REG_VERDICT = 0;
const NFT_PAYLOAD_NETWORK_HEADER = 1;
const NFT_PAYLOAD_TRANSPORT_HEADER = 2;
const NFT_CT_STATE = 0;
const NFT_CT_MARK = 3;
const NFT_META_L4PROTO = 16;
const NFT_CMP_EQ = 0;
const NFT_CMP_NEQ = 1;
const NFT_REJECT_ICMP_UNREACH = 0;
const NFT_REJECT_TCP_RST = 1;
const NFT_NG_RANDOM = 1;
const NFT_NAT_DNAT = 1;
/** `NF_CT_STATE_BIT(IP_CT_NEW)` in `nf_conntrack_common.h`. */
const STATE_NEW = 8;
/** Where the headers of TCP and UDP have the destination port. */
const DESTINATION_PORT = { offset: 2, bytes: 2 } as const;

// The types of attributes. `NFTA_CMP.OP` is the header's `NFTA_CMP_OP`, and so on.
// `SREG` names the register that an expression reads, and `DREG` the one that it writes.
export const NFTA_LIST_ELEM = 1;
export const NFTA_DATA = { VALUE: 1, VERDICT: 2 } as const;
const NFTA_EXPR = { NAME: 1, DATA: 2 } as const;
const NFTA_BITWISE = { SREG: 1, DREG: 2, LEN: 3, MASK: 4, XOR: 5 } as const;
const NFTA_CMP = { SREG: 1, OP: 2, DATA: 3 } as const;
const NFTA_CT = { DREG: 1, KEY: 2, SREG: 4 } as const;
const NFTA_IMMEDIATE = { DREG: 1, DATA: 2 } as const;
const NFTA_LOOKUP = { SET: 1, SREG: 2, DREG: 3 } as const;
const NFTA_META = { DREG: 1, KEY: 2 } as const;
const NFTA_NAT = { TYPE: 1, FAMILY: 2, REG_ADDR_MIN: 3 } as const;
const NFTA_NG = { DREG: 1, MODULUS: 2, TYPE: 3 } as const;
const NFTA_PAYLOAD = { DREG: 1, BASE: 2, OFFSET: 3, LEN: 4 } as const;
const NFTA_REDIR = { REG_PROTO_MIN: 1 } as const;
const NFTA_REJECT = { TYPE: 1, ICMP_CODE: 2 } as const;

/** @returns the elements of the rule's list of expressions */
export function expressionsOf(rule: Rule, family: Family): Uint8Array[] {
  return rule.flatMap((statement) => compile(statement, family));
}

function compile(statement: Statement, family: Family): Uint8Array[] {
  const { addressBytes: length, destinationOffset, number, portUnreachable } = FAMILIES[family];
  const destination = payload(NFT_PAYLOAD_NETWORK_HEADER, destinationOffset, length);
  switch (statement.kind) {
    case "ct state new":
      return [
        loadConntrack(NFT_CT_STATE, REGISTER),
        mask(STATE_NEW),
        compare(NFT_CMP_NEQ, uint32(0)),
      ];
    case "meta l4proto":
      return [
        loadMeta(NFT_META_L4PROTO),
        compare(NFT_CMP_EQ, Uint8Array.of(PROTOCOLS[statement.protocol])),
      ];
    case "daddr":
      return [destination, compare(NFT_CMP_EQ, addressBytes(statement.address))];
    case "dport":
      return [
        payload(NFT_PAYLOAD_TRANSPORT_HEADER, DESTINATION_PORT.offset, DESTINATION_PORT.bytes),
        compare(NFT_CMP_EQ, portBytes(statement.port)),
      ];
    case "daddr @":
      return [destination, lookUp(statement.set, undefined)];
    case "daddr vmap @":
      return [destination, lookUp(statement.set, NFT_REG_VERDICT)];
    case "ct mark set numgen random mod":
      return [randomBelow(statement.count), storeConntrack(NFT_CT_MARK)];
    case "dnat to daddr . ct mark map @": {
      const key = [destination, loadConntrack(NFT_CT_MARK, AFTER_ADDRESS[family])];
      return [...key, lookUp(statement.set, REGISTER), translateDestination(number)];
    }
    case "redirect to":
      return [
        immediate(portBytes(statement.port)),
        expression("redir", { [NFTA_REDIR.REG_PROTO_MIN]: REGISTER }),
      ];
    case "reject":
      return [
        expression("reject", {
          [NFTA_REJECT.TYPE]: NFT_REJECT_ICMP_UNREACH,
          [NFTA_REJECT.ICMP_CODE]: Uint8Array.of(portUnreachable),
        }),
      ];
    case "reject with tcp reset":
      return [expression("reject", { [NFTA_REJECT.TYPE]: NFT_REJECT_TCP_RST })];
  }
}

function payload(header: number, offset: number, length: number): Uint8Array {
  return expression("payload", {
    [NFTA_PAYLOAD.DREG]: REGISTER,
    [NFTA_PAYLOAD.BASE]: header,
    [NFTA_PAYLOAD.OFFSET]: offset,
    [NFTA_PAYLOAD.LEN]: length,
  });
}

function loadMeta(key: number): Uint8Array {
  return expression("meta", { [NFTA_META.DREG]: REGISTER, [NFTA_META.KEY]: key });
}

function loadConntrack(key: number, register: number): Uint8Array {
  return expression("ct", { [NFTA_CT.DREG]: register, [NFTA_CT.KEY]: key });
}

function storeConntrack(key: number): Uint8Array {
  return expression("ct", { [NFTA_CT.KEY]: key, [NFTA_CT.SREG]: REGISTER });
}

function mask(bits: number): Uint8Array {
  const bytes = uint32(bits);
  return expression("bitwise", {
    [NFTA_BITWISE.SREG]: REGISTER,
    [NFTA_BITWISE.DREG]: REGISTER,
    [NFTA_BITWISE.LEN]: bytes.length,
    [NFTA_BITWISE.MASK]: data(bytes),
    [NFTA_BITWISE.XOR]: data(uint32(0)),
  });
}

function compare(operator: number, value: Uint8Array): Uint8Array {
  return expression("cmp", {
    [NFTA_CMP.SREG]: REGISTER,
    [NFTA_CMP.OP]: operator,
    [NFTA_CMP.DATA]: data(value),
  });
}

function lookUp(set: string, result: number | undefined): Uint8Array {
  return expression("lookup", {
    [NFTA_LOOKUP.SET]: text(set),
    [NFTA_LOOKUP.SREG]: REGISTER,
    ...(result !== undefined && { [NFTA_LOOKUP.DREG]: result }),
  });
}

function randomBelow(count: number): Uint8Array {
  return expression("numgen", {
    [NFTA_NG.DREG]: REGISTER,
    [NFTA_NG.MODULUS]: count,
    [NFTA_NG.TYPE]: NFT_NG_RANDOM,
  });
}

function translateDestination(family: number): Uint8Array {
  return expression("nat", {
    [NFTA_NAT.TYPE]: NFT_NAT_DNAT,
    [NFTA_NAT.FAMILY]: family,
    [NFTA_NAT.REG_ADDR_MIN]: REGISTER,
  });
}

function immediate(value: Uint8Array): Uint8Array {
  return expression("immediate", {
    [NFTA_IMMEDIATE.DREG]: REGISTER,
    [NFTA_IMMEDIATE.DATA]: data(value),
  });
}

/** The fields of an object of nf_tables by their numbers. An array is a nested attribute. */
export type Fields = Readonly<Record<number, number | Uint8Array | Uint8Array[]>>;

export function fieldAttributes(fields: Fields): Uint8Array[] {
  return Object.entries(fields).map(([type, value]) => {
    if (Array.isArray(value)) return nested(Number(type), ...value);
    return attribute(Number(type), typeof value === "number" ? bigEndian32(value) : value);
  });
}

/** Encodes data that is a constant, as opposed to a verdict. */
export function data(value: Uint8Array): Uint8Array[] {
  return [attribute(NFTA_DATA.VALUE, value)];
}

function expression(name: string, fields: Fields): Uint8Array {
  const attributes = fieldAttributes({
    [NFTA_EXPR.NAME]: text(name),
    [NFTA_EXPR.DATA]: fieldAttributes(fields),
  });
  return nested(NFTA_LIST_ELEM, ...attributes);
}

function portBytes(port: number): Uint8Array {
  return Uint8Array.of(port >> 8, port);
}
