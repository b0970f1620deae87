/**
 * The nftables table of the fence. Every frame of a task crosses a bridge of the host, whichever way it came, so the
 * table is of the family `bridge`. Each text is one transaction that declares the whole table, and so also restores it.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { COPY_LEASE } from "../../../../shared/model/standby/replication.js";
import type { Gate } from "./gates.js";

export const FENCE_TABLE = "bridge skep_fence";
export const REMOVE_FENCE = `add table ${FENCE_TABLE}\ndelete table ${FENCE_TABLE}\n`;

/** The priority is before that of `br_netfilter`, so a dropped frame leaves no tracked connection. */
const PRIORITY = -300;
const CHAINS = [
  { hook: "prerouting", address: "saddr" },
  { hook: "postrouting", address: "daddr" },
];

/** @param newTicket is added, and lasts for the duration of a lease */
export function fenceRules(gates: readonly Gate[], newTicket?: number): string {
  const lines = [
    `add table ${FENCE_TABLE}`,
    `add set ${FENCE_TABLE} tickets { type mark; flags timeout; }`,
  ];
  for (const { address, hook } of CHAINS) {
    const chain = `${FENCE_TABLE} ${hook}`;
    lines.push(
      `add chain ${chain} { type filter hook ${hook} priority ${PRIORITY}; policy accept; }`,
      `flush chain ${chain}`,
      ...gates.map((gate) => `add rule ${chain} ether ${address} ${ruleOf(gate)}`),
    );
  }
  if (newTicket !== undefined) {
    const timeout = `${COPY_LEASE.durationMs / SECOND_MS}s`;
    lines.push(`add element ${FENCE_TABLE} tickets { ${newTicket} timeout ${timeout} }`);
  }
  return `${lines.join("\n")}\n`;
}

/** @param listing the output of `nft list table` @returns the ticket at which the gate of each lease points */
export function parseTickets(listing: string): Map<string, number> {
  const comments = listing.matchAll(/ comment "(\S+) ticket (\d+)"/g);
  return new Map([...comments].map(([, leaseId = "", ticket]) => [leaseId, Number(ticket)]));
}

/** Releases of `nft` print the rule differently, so its comment has the ticket too. */
function ruleOf({ leaseId, macs, ticket }: Gate): string {
  const addresses = `{ ${macs.join(", ")} }`;
  const lease = leaseId.replaceAll(/[^\w-]/g, "_");
  if (ticket === undefined) return `${addresses} drop comment "${lease}"`;
  // The key of a lookup cannot be a constant. `numgen` would do too, but 0.9.8 swaps the bytes of its elements.
  const key = `meta mark & 0 | ${ticket}`;
  return `${addresses} ${key} != @tickets drop comment "${lease} ticket ${ticket}"`;
}
