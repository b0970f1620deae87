/** All hosts of the shop are destroyed under orders, and new ones continue from the repository and the archive. */
import { setTimeout as sleep } from "node:timers/promises";

import { HOSTS } from "../deploy/demo/recovery/testbed.js";
import { isWhole, type LabShop } from "../deploy/demo/shop/lab-shop.js";
import { isAcknowledged, type Order } from "../deploy/demo/shop/orders.js";
import { SECOND_MS } from "../shared/core/time.js";
import { importResticImage } from "../test/backups/restic-image.js";
import { destroyHosts, restoreCluster } from "../test/e2e/destroy-hosts.js";
import { eventually } from "../test/e2e/eventually.js";
import { commandLine } from "../test/setup/command-line.js";
import type { Figure, Progress } from "./report.js";

/** The members close a segment of the WAL every 30 seconds, so the loss is largest just before that. */
const LOSS_AFTER_SEGMENT_MS = 28 * SECOND_MS;
const RESUME_LIMIT_MS = 600 * SECOND_MS;

/** @param repository the arguments of `skep backup setup` */
export async function turnArchiveOn(shop: LabShop, repository: readonly string[]): Promise<void> {
  await provideRestic(shop);
  await shop.skep("backup", "setup", ...repository, "--schedule=@yearly");
  const [address, ...files] = repository;
  await shop.skep("backup", "archive", "shop_db-member", `${address ?? ""}/archive`, ...files);
  await shop.waitUntil("all tasks of the shop", isWhole);
}

export async function measureDisaster(
  shop: LabShop,
  repository: readonly string[],
  progress: Progress,
): Promise<Figure[]> {
  await shop.skep("backup", "run", "@cluster");
  let lostAtMs = 0;
  const before = await shop.withOrders(async () => {
    await shop.skep("exec", "shop_db", "psql", "--command=select pg_switch_wal()");
    await sleep(LOSS_AFTER_SEGMENT_MS);
    progress("destroying all hosts");
    lostAtMs = Date.now();
    await destroyHosts(shop.lab, HOSTS);
  });
  await shop.provideImages();
  await provideRestic(shop);

  progress("restoring the cluster on empty hosts");
  const startedMs = Date.now();
  shop.manager = HOSTS[0];
  await restoreCluster(shop.lab, HOSTS, repository);
  const after = await shop.withOrders((orders) =>
    eventually("an order", () => Promise.resolve(orders.find(isAcknowledged)), RESUME_LIMIT_MS),
  );
  const resumedMs = Math.min(...after.filter(isAcknowledged).map(({ endedAtMs }) => endedAtMs));
  await shop.waitUntil("all tasks of the shop", isWhole);
  return [
    lostFigure(before, await shop.storedItems(), lostAtMs),
    {
      name: "disaster_resumed_s",
      value: (resumedMs - startedMs) / SECOND_MS,
      unit: "s",
      note: "from `swarm restore` on empty hosts to the first order",
    },
  ];
}

function lostFigure(orders: readonly Order[], stored: readonly string[], lostAtMs: number): Figure {
  const present = new Set(stored);
  const missing = orders.filter(isAcknowledged).filter(({ item }) => !present.has(item));
  const firstMs = Math.min(lostAtMs, ...missing.map(({ endedAtMs }) => endedAtMs));
  return {
    name: "disaster_lost_s",
    value: (lostAtMs - firstMs) / SECOND_MS,
    unit: "s",
    target: 60,
    note: `${missing.length} acknowledged orders; the hosts are lost just before a segment is archived`,
  };
}

/** The hosts would pull it from a registry. */
async function provideRestic({ lab }: LabShop): Promise<void> {
  for (const host of HOSTS)
    await importResticImage(
      commandLine(["docker", "--host", `unix://${lab.host(host).dockerSocket}`], process.env),
    );
}
