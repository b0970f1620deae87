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
import type { Family } from "../../kernel/core/table-changes.js";
import type { Rule, TaskChain, TaskSet, TaskTable } from "../../netlink/core/task-rules.js";

const VIP_TABLE = "skep_vip";

/**
 * Unused backend counts are dropped above this limit, because each takes a map, a chain and a rule
 * in every namespace.
 */
const UNUSED_COUNTS_MAX = 64;

/**
 * @param services of all networks that the task is on
 * @param before the previous table. Its maps and chains are kept, empty, when no service has that
 * number of backends any more, so that most changes concern only elements.
 */
export function vipTable(
  family: Family,
  services: readonly Pick<NetworkService, "vips" | "backends">[],
  before?: TaskTable,
): TaskTable {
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
  const counts = [...byCount];
  return {
    family,
    name: VIP_TABLE,
    sets: new Map<string, TaskSet>([
      ["services", { key: "address", value: "verdict", elements: verdicts }],
      ["refused", { key: "address", elements: withoutBackends }],
      ...counts.map(([count, elements]) => [mapOf(count), choices(elements)] as const),
    ]),
    chains: new Map<string, TaskChain>([
      ["output", TRANSLATION],
      ["refuse", REFUSAL],
      ...counts.map(([count]) => [chainOf(count), balancingChain(count)] as const),
    ]),
  };
}

const TRANSLATION: TaskChain = {
  output: { type: "nat", priority: -100 },
  rules: [[{ kind: "daddr vmap @", set: "services" }]],
};

const WITHOUT_BACKENDS: Rule = [{ kind: "ct state new" }, { kind: "daddr @", set: "refused" }];

/**
 * Connections to a service without backends fail at once instead of timing out. This comes after
 * DNAT, so that only connections to the virtual address itself match.
 */
const REFUSAL: TaskChain = {
  output: { type: "filter", priority: 0 },
  rules: [
    [
      ...WITHOUT_BACKENDS,
      { kind: "meta l4proto", protocol: "tcp" },
      { kind: "reject with tcp reset" },
    ],
    [...WITHOUT_BACKENDS, { kind: "reject" }],
  ],
};

function chainOf(count: number): string {
  return `n${count}`;
}

function mapOf(count: number): string {
  return `b${count}`;
}

function choices(elements: ReadonlyMap<string, string>): TaskSet {
  return { key: "address . mark", value: "address", elements };
}

/**
 * The random number passes through the connection's mark, because `nft` before 1.0.3 knows no map
 * whose key is computed by `numgen`. Marks of connections are local to the task's namespace.
 */
function balancingChain(count: number): TaskChain {
  const rule: Rule = [
    { kind: "ct mark set numgen random mod", count },
    { kind: "dnat to daddr . ct mark map @", set: mapOf(count) },
  ];
  return { rules: [rule] };
}

function previousCounts(before: TaskTable | undefined): number[] {
  const counts = [...(before?.sets.keys() ?? [])]
    .map(countOf)
    .filter((count) => count !== undefined);
  return counts.length > UNUSED_COUNTS_MAX ? [] : counts;
}

/** The number of backends in a map's name. */
function countOf(name: string): number | undefined {
  const digits = /^b(\d+)$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

function isOf(family: Family, address: string): boolean {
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
export function removedBackends(before: TaskTable | undefined, after: TaskTable): RemovedBackend[] {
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

function backendsOf({ sets }: TaskTable, vip: string): ReadonlySet<string> {
  const chain = sets.get("services")?.elements.get(vip) ?? "";
  const count = Number(/^goto n(\d+)$/.exec(chain)?.[1] ?? 0);
  const elements = sets.get(mapOf(count))?.elements;
  return new Set(Array.from({ length: count }, (_, i) => elements?.get(`${vip} . ${i}`) ?? ""));
}
