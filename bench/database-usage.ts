/** The part of `survive` that measures what PostgreSQL, Patroni and etcd use while the shop takes orders. */
import { setTimeout as sleep } from "node:timers/promises";

import { callSocket } from "../deploy/demo/recovery/call-socket.js";
import type { LabShop } from "../deploy/demo/shop/lab-shop.js";
import type { ClusterUsage, TaskUsage } from "../shared/docker-api/cluster-usage.js";
import { assert } from "../shared/errors/assert.js";
import type { Figure } from "./report.js";

const SERVICES = ["shop_db", "shop_db-etcd"];
const PERIOD_MS = 30_000;

export async function measureDatabase(shop: LabShop): Promise<Figure[]> {
  const reports: ClusterUsage[] = [];
  await shop.withOrders(async () => {
    reports.push(await callSocket(shop.socket, "GET /skep/v1/usage"));
    await sleep(PERIOD_MS);
    reports.push(await callSocket(shop.socket, "GET /skep/v1/usage"));
  });
  const hosts = shop.lab.hosts.map(({ name }) => {
    const [before, after] = reports.map((report) => usageOn(report, name));
    assert(before !== undefined && after !== undefined, "there are two reports");
    const percent = (100 * (after.CpuMs - before.CpuMs)) / (after.AtMs - before.AtMs);
    return { percent, mb: after.MemoryBytes / 2 ** 20 };
  });
  const figure = (name: string, unit: Figure["unit"], values: number[]): Figure => ({
    name,
    value: Math.max(...values),
    unit,
    note: `the most of ${values.map((value) => value.toFixed(0)).join(", ")}`,
  });
  const [mb, percent] = [hosts.map((one) => one.mb), hosts.map((one) => one.percent)];
  return [figure("database_mb", "MB", mb), figure("database_cpu_percent", "%", percent)];
}

function usageOn({ Nodes, Tasks }: ClusterUsage, host: string): TaskUsage & { AtMs: number } {
  const { AtMs } = Nodes.find(({ Hostname }) => Hostname === host)?.Usage ?? {};
  const [db, etcd] = SERVICES.map(
    (name) => Tasks.find(({ Node, Service }) => Node === host && Service === name)?.Usage,
  );
  assert(AtMs !== undefined && db !== undefined && etcd !== undefined, `${host} reports its usage`);
  return { AtMs, CpuMs: db.CpuMs + etcd.CpuMs, MemoryBytes: db.MemoryBytes + etcd.MemoryBytes };
}
