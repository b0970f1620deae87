/**
 * The nftables tables in the tasks' namespaces. Tasks on the same networks share one value, so that
 * each change is computed once.
 */
import { PairCache } from "../../../../shared/core/pair-cache.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { isIpv6, type NodeNetworks } from "../../../../shared/model/node-networks.js";
import { attachmentsOf, isIngressOnly } from "../../core/task-attachments.js";
import type { TaskTable } from "../../netlink/core/task-rules.js";
import { type RemovedBackend, removedBackends, vipTable } from "./vip-rules.js";

/** One table for each address family of the networks. */
export type TaskTables = readonly TaskTable[];

/** Keyed by the ids of the networks. */
export type TablesByNetworks = ReadonlyMap<string, TaskTables>;

export interface ComputedTables {
  readonly byTask: ReadonlyMap<TaskId, TaskTables>;
  readonly byNetworks: TablesByNetworks;
}

/** @param before the tables applied last */
export function vipTablesOfTasks(
  node: NodeNetworks,
  taskIds: Iterable<TaskId>,
  before: TablesByNetworks,
): ComputedTables {
  const byNetworks = new Map<string, TaskTables>();
  const byTask = new Map<TaskId, TaskTables>();
  for (const taskId of taskIds) {
    const attachments = attachmentsOf(node, taskId);
    if (isIngressOnly(attachments)) {
      byTask.set(taskId, []);
      continue;
    }
    const networks = attachments.map(({ network }) => network);
    const key = networks.map(({ networkId }) => networkId).join(" ");
    const tables = byNetworks.get(key) ?? tablesOf(networks, before.get(key) ?? []);
    byNetworks.set(key, tables);
    byTask.set(taskId, tables);
  }
  return { byTask, byNetworks };
}

function tablesOf(networks: NodeNetworks["networks"], before: TaskTables): TaskTables {
  const services = networks.flatMap((network) => network.services);
  const hasIpv6 = networks.some(({ subnets }) => subnets.some(({ cidr }) => isIpv6(cidr)));
  const families = hasIpv6 ? (["ip", "ip6"] as const) : (["ip"] as const);
  return families.map((family) => {
    const known = before.find((table) => table.family === family);
    return vipTable(family, services, known);
  });
}

const cache = new PairCache<TaskTables, TaskTables, readonly RemovedBackend[]>();

/** See `removedBackends`. */
export function removedBackendsBetween(
  before: TaskTables,
  after: TaskTables,
): readonly RemovedBackend[] {
  return cache.get(before, after, () => computeLost(before, after));
}

function computeLost(before: TaskTables, after: TaskTables): readonly RemovedBackend[] {
  if (before === after) return [];
  return after.flatMap((table) =>
    removedBackends(
      before.find(({ family }) => family === table.family),
      table,
    ),
  );
}
