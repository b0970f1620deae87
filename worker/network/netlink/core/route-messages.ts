/** Reads and changes links, routes and routing rules with the messages of rtnetlink(7). */
import { addressBytes, addressOfBytes } from "../../../../shared/model/ip-address.js";
import { isIpv6 } from "../../../../shared/model/node-networks.js";
import { attribute, attributesOf, FLAGS, message, uint32, viewOf } from "./netlink.js";

const TYPES = { getLink: 18, setLink: 19, getAddress: 22, newRoute: 24, newRule: 32 } as const;
const AF_INET = 2;
const AF_INET6 = 10;
const ADDRESS_HEADER_BYTES = 8;
const LINK_HEADER_BYTES = 16;
/** Where the headers of addresses and links have the index of the link. */
const INDEX_OFFSET = 4;
// The types of attributes, from `linux/if_addr.h`, `if_link.h`, `rtnetlink.h` and `fib_rules.h`.
const IFA = { ADDRESS: 1, LOCAL: 2 } as const;
const IFLA = { ADDRESS: 1 } as const;
const RTA = { DST: 1, OIF: 4, GATEWAY: 5, PREFSRC: 7, TABLE: 15 } as const;
const FRA = { SRC: 2, PRIORITY: 6, SUPPRESS_PREFIXLEN: 14, TABLE: 15 } as const;

const RT_SCOPE_UNIVERSE = 0;
const RTPROT_BOOT = 3;
const RTN_UNICAST = 1;
const RT_SCOPE_LINK = 253;
const FR_ACT_TO_TBL = 1;

export const MAIN_TABLE = 254;

export const LIST_ADDRESSES = message(
  TYPES.getAddress,
  FLAGS.dump,
  new Uint8Array(ADDRESS_HEADER_BYTES),
);

/** @returns the index of the link that has each address */
export function parseAddresses(replies: readonly Uint8Array[]): Map<string, number> {
  const links = new Map<string, number>();
  for (const reply of replies) {
    const fields = attributesOf(reply, ADDRESS_HEADER_BYTES);
    const address = fields.get(IFA.LOCAL) ?? fields.get(IFA.ADDRESS);
    if (address?.length === 4 || address?.length === 16)
      links.set(addressOfBytes(address), viewOf(reply).getUint32(INDEX_OFFSET, true));
  }
  return links;
}

export function getLink(index: number): Uint8Array {
  return message(TYPES.getLink, FLAGS.acknowledge, linkHeader(index));
}

export function parseMac([link]: readonly Uint8Array[]): string {
  const bytes = attributesOf(link, LINK_HEADER_BYTES).get(IFLA.ADDRESS) ?? [];
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(":");
}

export function setMac(index: number, mac: string): Uint8Array {
  const bytes = Uint8Array.from(mac.split(":"), (hex) => Number.parseInt(hex, 16));
  return message(
    TYPES.setLink,
    FLAGS.acknowledge,
    linkHeader(index),
    attribute(IFLA.ADDRESS, bytes),
  );
}

function linkHeader(index: number): Uint8Array {
  const header = new Uint8Array(LINK_HEADER_BYTES);
  header.set(uint32(index), INDEX_OFFSET);
  return header;
}

/** `ip route replace CIDR dev LINK src SOURCE` */
export function replaceDirectRoute(cidr: string, link: number, source: string): Uint8Array {
  const [destination = "", bits] = cidr.split("/");
  const scope = isIpv6(source) ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  return replaceRoute(
    { family: familyOf(source), bits: Number(bits), scope, link, table: MAIN_TABLE },
    [attribute(RTA.DST, addressBytes(destination)), attribute(RTA.PREFSRC, addressBytes(source))],
  );
}

/** `ip route replace default via GATEWAY dev LINK table TABLE` */
export function replaceDefaultRoute(gateway: string, link: number, table: number): Uint8Array {
  return replaceRoute(
    { family: familyOf(gateway), bits: 0, scope: RT_SCOPE_UNIVERSE, link, table },
    [attribute(RTA.GATEWAY, addressBytes(gateway))],
  );
}

function replaceRoute(
  {
    bits,
    family,
    link,
    scope,
    table,
  }: Readonly<Record<"bits" | "family" | "link" | "scope" | "table", number>>,
  attributes: readonly Uint8Array[],
): Uint8Array {
  // `struct rtmsg`: family, dst_len, src_len, tos, table, protocol, scope, type and flags.
  const header = Uint8Array.of(
    family,
    bits,
    0,
    0,
    0,
    RTPROT_BOOT,
    scope,
    RTN_UNICAST,
    ...uint32(0),
  );
  const place = [attribute(RTA.OIF, uint32(link)), attribute(RTA.TABLE, uint32(table))];
  const flags = FLAGS.acknowledge | FLAGS.create | FLAGS.replace;
  return message(TYPES.newRoute, flags, header, ...place, ...attributes);
}

export interface RoutingRule {
  readonly priority: number;
  readonly from: string;
  readonly table: number;
  readonly skipsDefaultRoute?: boolean;
}

/** `ip rule add`; the kernel answers `EEXIST` if it has the rule. */
export function addRoutingRule({
  from,
  priority,
  skipsDefaultRoute,
  table,
}: RoutingRule): Uint8Array {
  const source = addressBytes(from);
  return message(
    TYPES.newRule,
    FLAGS.acknowledge | FLAGS.create | FLAGS.exclusive,
    // `struct fib_rule_hdr`: family, dst_len, src_len, tos, table, two unused bytes, action and
    // flags.
    Uint8Array.of(familyOf(from), 0, 8 * source.length, 0, 0, 0, 0, FR_ACT_TO_TBL, ...uint32(0)),
    attribute(FRA.SRC, source),
    attribute(FRA.PRIORITY, uint32(priority)),
    attribute(FRA.TABLE, uint32(table)),
    ...(skipsDefaultRoute === true ? [attribute(FRA.SUPPRESS_PREFIXLEN, uint32(0))] : []),
  );
}

function familyOf(address: string): number {
  return isIpv6(address) ? AF_INET6 : AF_INET;
}
