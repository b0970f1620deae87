/**
 * The nftables table that isolates a host. Its rules apply while a set has its elements, and the kernel
 * removes these after their timeout, so the isolation begins and ends without any process.
 */
import { SECOND_MS } from "../../../shared/core/time.js";
import { isEngineInterface } from "../../../shared/model/interface-names.js";
import {
  HEALTH_CHECK_ADDRESS,
  ISOLATION_DELAY_MS,
  ISOLATION_TABLE,
  SSH_PORT,
} from "../../../shared/model/isolation.js";

/**
 * Neighbour discovery and DHCP always pass. Otherwise the host would lose its addresses, and with
 * them the ports that stay open.
 */
const ADDRESS_TRAFFIC = [
  "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert }",
  "udp dport { 67, 68, 546, 547 }",
];

/**
 * keepalived announces its addresses through a packet socket, which passes no rule. It would draw all visitors
 * to the isolated host, unless its health check fails.
 */
const REFUSE_HEALTH_CHECK = [
  "chain output {",
  "type filter hook output priority 0; policy accept;",
  "meta nfproto @delay accept",
  // Newer releases of nft refuse a set of protocols and an address in one rule.
  "meta nfproto != @isolated accept",
  `ip daddr ${HEALTH_CHECK_ADDRESS} meta l4proto tcp reject with tcp reset`,
  "}",
];

/** The chains come before connection tracking and NAT on the way in, and after them on the way out. */
const PRIORITY = { prerouting: -450, postrouting: 450 };

export const REMOVE_ISOLATION = `add table ${ISOLATION_TABLE}\ndelete table ${ISOLATION_TABLE}\n`;

/**
 * One transaction, which replaces the table of an earlier drill.
 * @param interfaces all of the host; traffic with its own containers goes on, as after pulling a cable
 */
export function isolationRules(
  durationMs: number,
  keptPorts: readonly number[],
  interfaces: readonly string[],
): string {
  const local = ["lo", ...interfaces.filter(isEngineInterface)].map((name) => `"${name}"`);
  const ports = [...new Set([SSH_PORT, ...keptPorts])].join(", ");
  const set = (name: string, timeoutMs: number): string => {
    // nft takes only a few digits for each unit.
    const wholeMs = Math.round(timeoutMs);
    const timeout = `timeout ${Math.floor(wholeMs / SECOND_MS)}s${wholeMs % SECOND_MS}ms`;
    return `set ${name} { type nf_proto; flags timeout; elements = { ipv4 ${timeout}, ipv6 ${timeout} }; }`;
  };
  const chain = (hook: string, priority: number, device: string, port: string): string[] => [
    `chain ${hook} {`,
    `type filter hook ${hook} priority ${priority}; policy accept;`,
    `${device} { ${local.join(", ")} } accept`,
    ...ADDRESS_TRAFFIC.map((match) => `${match} accept`),
    `tcp ${port} { ${ports} } accept`,
    "meta nfproto @delay accept",
    "meta nfproto @isolated drop",
    "}",
  ];
  return [
    `${REMOVE_ISOLATION}table ${ISOLATION_TABLE} {`,
    set("delay", ISOLATION_DELAY_MS),
    set("isolated", ISOLATION_DELAY_MS + durationMs),
    ...chain("prerouting", PRIORITY.prerouting, "iifname", "dport"),
    ...chain("postrouting", PRIORITY.postrouting, "oifname", "sport"),
    ...REFUSE_HEALTH_CHECK,
    "}\n",
  ].join("\n");
}
