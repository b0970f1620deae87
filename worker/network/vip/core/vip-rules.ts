/**
 * nftables table in a task's network namespace: connections to a service's virtual address are sent
 * to one of its tasks by DNAT, without changing the source address.
 *
 * The first packet costs two lookups, of the virtual address and of (address, random number),
 * however many services there are: services with the same number of backends share a map and a
 * chain. The choice is random because a counter shared by many services can synchronize with a
 * client that uses them in turn, and would then always pick the same backend. Conntrack handles the
 * following packets.
 */
import { isIpv6, type NetworkService } from "../../../../shared/model/node-networks.js";
import type { NftChain, NftSet, NftTable } from "../../kernel/core/nft-table.js";

const VIP_TABLE = "skep_vip";

/**
 * Unused ones above this limit are deleted: each is a map, a chain and a rule in every namespace.
 */
const UNUSED_COUNTS_MAX = 64;

/**
 * @param services of all networks that the task is on
 * @param before the previous table. Its maps and chains are kept, empty, when no service has that
 * number of backends any more. Our changes thus never delete a rule, and a deleted rule is drift.
 */
export function vipTable(
  family: NftTable["family"],
  services: readonly Pick<NetworkService, "vips" | "backends">[],
  before?: NftTable,
): NftTable {
  const verdicts = new Map<string, string>();
  const withoutBackends = new Map<string, string>();
  const byCount = new Map(
    previousCounts(before).map((count) => [count, new Map<string, string>()]),
  );
  for (const service of services) {
    const backends = service.backends.filter((address) => isOf(family, address)).toSorted();
    const count = backends.length;
    for (const vip of service.vips.filter((address) => isOf(family, address))) {
      if (count === 0) {
        withoutBackends.set(vip, "");
        continue;
      }
      verdicts.set(vip, `goto ${chainOf(count)}`);
      const elements = byCount.get(count) ?? new Map<string, string>();
      backends.forEach((backend, i) => elements.set(`${vip} . ${i}`, backend));
      byCount.set(count, elements);
    }
  }
  const address = `type ${family === "ip" ? "ipv4_addr" : "ipv6_addr"}`;
  return {
    family,
    name: VIP_TABLE,
    sets: new Map<string, NftSet>([
      ["services", { kind: "map", definition: `${address} : verdict`, elements: verdicts }],
      ["refused", { kind: "set", definition: address, elements: withoutBackends }],
      ...[...byCount].map(
        ([count, elements]) => [mapOf(count), choices(family, elements)] as const,
      ),
    ]),
    chains: new Map<string, NftChain>([
      ["output", { hook: DNAT_HOOK, rules: [`${family} daddr vmap @services`] }],
      ["refuse", { hook: REJECT_HOOK, rules: rejectRules(family) }],
      ...[...byCount.keys()].map(
        (count) => [chainOf(count), balancingChain(family, count)] as const,
      ),
    ]),
  };
}

const DNAT_HOOK = "type nat hook output priority -100; policy accept;";
/** This comes after DNAT, so that only connections to the virtual address itself match. */
const REJECT_HOOK = "type filter hook output priority 0; policy accept;";

/** Connections to a service without backends fail at once instead of timing out. */
function rejectRules(family: NftTable["family"]): string[] {
  const match = `ct state new ${family} daddr @refused`;
  return [`${match} meta l4proto tcp reject with tcp reset`, `${match} reject`];
}
function chainOf(count: number): string {
  return `n${count}`;
}

function mapOf(count: number): string {
  return `b${count}`;
}

/**
 * The random number passes through the connection's mark, because nftables before 1.0.3 has no maps
 * whose key is computed by `numgen`. Marks of connections are local to the task's namespace.
 */
function choices(family: NftTable["family"], elements: ReadonlyMap<string, string>): NftSet {
  const address = family === "ip" ? "ipv4_addr" : "ipv6_addr";
  return { kind: "map", definition: `type ${address} . mark : ${address}`, elements };
}

function balancingChain(family: NftTable["family"], count: number): NftChain {
  const choose = `ct mark set numgen random mod ${count}`;
  const rule = `${choose} dnat to ${family} daddr . ct mark map @${mapOf(count)}`;
  return { hook: "", rules: [rule] };
}

function previousCounts(before: NftTable | undefined): number[] {
  const counts = [...(before?.sets.keys() ?? [])].flatMap((name) => countOf(name) ?? []);
  return counts.length > UNUSED_COUNTS_MAX ? [] : counts;
}

/** The number of backends in a map's name. */
function countOf(name: string): number | undefined {
  const digits = /^b(\d+)$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

function isOf(family: NftTable["family"], address: string): boolean {
  return isIpv6(address) === (family === "ip6");
}

/** A virtual address and a backend that no longer takes new connections. */
export interface RemovedBackend {
  readonly vip: string;
  readonly backend: string;
}

/**
 * UDP has no end of connection: a client that keeps sending stays with its backend, alive or not,
 * until the conntrack entry is deleted.
 */
export function removedBackends(before: NftTable | undefined, after: NftTable): RemovedBackend[] {
  const lost = new Map<string, RemovedBackend>();
  for (const [name, { elements }] of before?.sets ?? []) {
    if (countOf(name) === undefined) continue;
    const kept = after.sets.get(name)?.elements;
    for (const [key, backend] of elements) {
      if (kept?.get(key) === backend) continue;
      const [vip = ""] = key.split(" . ");
      if (!backendsOf(after, vip).has(backend)) lost.set(`${vip} ${backend}`, { vip, backend });
    }
  }
  return [...lost.values()];
}

function backendsOf({ sets }: NftTable, vip: string): ReadonlySet<string> {
  const chain = sets.get("services")?.elements.get(vip) ?? "";
  const count = Number(/^goto n(\d+)$/.exec(chain)?.[1] ?? 0);
  const elements = sets.get(mapOf(count))?.elements;
  return new Set(Array.from({ length: count }, (_, i) => elements?.get(`${vip} . ${i}`) ?? ""));
}
