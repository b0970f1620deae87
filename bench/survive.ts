/**
 * The shop with its replicated PostgreSQL takes orders while each host in turn is switched off. The peer
 * is the same shop without Skep's verdict, so that Patroni waits for the primary's lease to expire.
 * At the end all hosts are destroyed.
 *
 * The shop runs on three managers. A client places ten numbered orders per second over HTTPS, each
 * on a new connection, and repeats none. It tries the next host's address after 250 ms of silence.
 * A gap is the longest time without an acknowledgement, also during a host's return. The worst case
 * is the host with both the primary and the leader, and the peer (`DB_FAST_FAILOVER=false`) gets
 * only that case. Memory and CPU time are those of the host that uses the most during 30 s of
 * orders.
 *
 * The WAL archive is on throughout, in MinIO. The published figure is from a run in which the hosts
 * lost their disks 28 s after a segment of the WAL was closed. The time to resume runs from `skep
 * swarm restore`, with the shop's images from the repository.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";

import { HOSTS } from "../deploy/demo/recovery/testbed.js";
import { LabShop } from "../deploy/demo/shop/lab-shop.js";
import { type HostLoss, loseHost } from "../deploy/demo/shop/lose-host.js";
import { judgeOrders, type OrdersVerdict } from "../deploy/demo/shop/orders.js";
import { Laboratory } from "../deploy/lab/laboratory.js";
import { SWITCH } from "../deploy/lab/layout.js";
import { StorageHost } from "../test/backups/storage-host.js";
import { measureDatabase } from "./database-usage.js";
import { measureDisaster, turnArchiveOn } from "./disaster.js";
import { measureReboot } from "./reboot-gap.js";
import type { Figure, Progress, Report } from "./report.js";

const PEER = "Patroni alone";

export async function benchSurvive(progress: Progress): Promise<Report> {
  const dir = join(tmpdir(), `skep-survive-${process.pid}`);
  const size = { hosts: HOSTS.length, managers: HOSTS.length };
  await using lab = await Laboratory.up({ dir, ...size, log: progress });
  const shop = await LabShop.prepare(lab, new AbortController().signal);

  progress("deploying the shop with Skep's verdict");
  await shop.deploy("DB_FAST_FAILOVER=true");
  progress("turning the archive on");
  await using storage = new StorageHost(lab, SWITCH, shop.outsideAddress);
  const repository = await storage.startS3("https");
  await turnArchiveOn(shop, repository);
  progress("measuring what the database uses");
  const costs = await measureDatabase(shop);

  // The worst loss comes first: no verdict is possible before the managers have a new leader.
  await shop.movePrimaryToLeader();
  const losses: HostLoss[] = [];
  while (losses.length < HOSTS.length) {
    const remaining = HOSTS.filter((name) => !losses.some(({ host }) => host === name));
    losses.push(await loseHost(shop, remaining, progress));
  }
  const stored = await shop.storedItems();
  const own = losses.map(({ orders }) => judgeOrders(orders, stored));

  progress("rebooting all hosts");
  const ofReboot = await measureReboot(shop);

  // The verdict matters only when the primary is lost.
  progress(`deploying the shop with ${PEER}`);
  await shop.deploy("DB_FAST_FAILOVER=false");
  await shop.movePrimaryToLeader();
  const { orders } = await loseHost(shop, HOSTS, progress);
  const peer = judgeOrders(orders, await shop.storedItems());

  const ofDisaster = await measureDisaster(shop, repository, progress);
  const figures = [...figuresOf(own, peer), ...ofReboot, ...ofDisaster, ...costs];
  return { bench: "survive", figures };
}

function figuresOf(own: readonly OrdersVerdict[], peer: OrdersVerdict): Figure[] {
  const total = (count: "acknowledged" | "failed"): number =>
    own.reduce((sum, verdict) => sum + verdict[count], 0);
  const gaps = own.map(({ worstGapMs }) => worstGapMs / 1000);
  return [
    {
      name: "lost_rows",
      value: own.flatMap(({ lost }) => lost).length,
      unit: "count",
      target: 0,
      peers: [{ name: PEER, value: peer.lost.length }],
      note: `of ${total("acknowledged")} acknowledged orders; ${total("failed")} others got an error`,
    },
    {
      name: "doubled_rows",
      value: own.flatMap(({ doubled }) => doubled).length,
      unit: "count",
      target: 0,
    },
    {
      name: "outage_s",
      value: Math.max(...gaps),
      unit: "s",
      target: 6,
      peers: [{ name: PEER, value: peer.worstGapMs / 1000 }],
      note: `the worst of ${gaps.map((gap) => gap.toFixed(1)).join(", ")}`,
    },
  ];
}
