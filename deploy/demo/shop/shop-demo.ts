/** `npm run demo -- failover --shop`: switches off the host of the shop's primary, and counts lost orders. */
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { formatFigure } from "../../../cli/report/core/figure-table.js";
import { reportPage } from "../../../cli/report/core/report.js";
import { listStandIns } from "../../lab/images/stand-ins.js";
import { Laboratory } from "../../lab/laboratory.js";
import { DemoFailure } from "../demo-failure.js";
import {
  openDashboard,
  printFigures,
  type RecoveryFlags,
  reportPath,
  whyNoLab,
} from "../recovery/recovery-demo.js";
import { HOSTS } from "../recovery/testbed.js";
import { whyNoArchives } from "./archives.js";
import { LabShop } from "./lab-shop.js";
import { type HostLoss, loseHost } from "./lose-host.js";
import { judgeOrders, ORDERS_PER_SECOND } from "./orders.js";

const SETTING = `The shop runs on three laboratory hosts, each with a member of PostgreSQL. It gets ${ORDERS_PER_SECOND} orders per second.`;

/** @throws DemoFailure if a step fails or an order is lost, LabError, or the signal's reason */
export async function demonstrateShop(flags: RecoveryFlags, signal: AbortSignal): Promise<void> {
  const path = reportPath(flags.report ?? "skep-failover.html");
  const refusal =
    flags.engine === "process"
      ? "it needs containers"
      : (whyNoLab(flags.engine) ?? whyNoArchives());
  if (refusal !== undefined) throw new DemoFailure(`cannot run the shop: ${refusal}`);
  const { log } = console;
  log(SETTING);
  const dir = join(tmpdir(), `skep-shop-${process.pid}`);
  await using lab = await Laboratory.up({
    dir,
    hosts: HOSTS.length,
    managers: HOSTS.length,
    signal,
    log,
  });
  log("Making the images from packages. The first time, this takes some minutes.");
  const shop = await LabShop.prepare(lab, signal);
  for (const sentence of await listStandIns(lab.hosts.map((host) => host.dockerSocket)))
    log(sentence);
  using _dashboard = await openDashboard(() => shop.socket);
  log("Deploying the shop.");
  await shop.deploy();
  const losses: HostLoss[] = [];
  while (losses.length < flags.runs) {
    log();
    losses.push(await loseHost(shop, HOSTS, log));
  }

  const stored = await shop.storedItems();
  const verdicts = losses.map(({ orders }) => judgeOrders(orders, stored));
  const figures = [
    ["", ...losses.map(({ host }) => `${host} off`)],
    ["acknowledged orders", ...verdicts.map(({ acknowledged }) => String(acknowledged))],
    ["of these, lost", ...verdicts.map(({ lost }) => String(lost.length))],
    ["orders that got an error", ...verdicts.map(({ failed }) => String(failed))],
    ["orders stored twice", ...verdicts.map(({ doubled }) => String(doubled.length))],
    [
      "longest time without an order",
      ...verdicts.map(({ worstGapMs }) => formatFigure(worstGapMs, "time")),
    ],
  ];
  printFigures(figures);
  const text = { title: "Skep: failover of the shop", setting: SETTING, tables: [figures] };
  const runs = losses.map(({ recording }) => recording);
  writeFileSync(path, reportPage(text, runs));
  log(`\nReport: ${path}`);
  if (verdicts.some(({ lost }) => lost.length > 0))
    throw new DemoFailure("acknowledged orders were lost");
}
