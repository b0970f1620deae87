/**
 * The dashboard's map of 5,000 tasks on 200 nodes in Chromium: how soon it is drawn, and its frames
 * while ten services are scaled each second. Browser, manager and simulated hosts share the machine.
 */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import type { Browser, Page } from "playwright-core";

import { DashboardProxy } from "../cli/dashboard/dashboard-proxy.js";
import { launchChromium } from "../test/browser/chromium.js";
import { LargeCluster } from "./large/large-cluster.js";
import { median, type Progress, type Report } from "./report.js";
import { waitUntil } from "./wait-until.js";

const SERVICES = 500;
const REPLICAS = 10;
const LIMIT_MS = 30_000;
const LOADS = 5;
const CHANGES = 200;
const CHANGE_EVERY_MS = 100;

/** This script runs in the page. A frame is on the screen when the next one begins. */
const PROBE = `window.probe = { framesMs: [] };
let before = {};
requestAnimationFrame(function onFrame() {
  const atMs = performance.now();
  if (before.hasTasks) probe.firstMs ??= atMs;
  if (before.hasAll) probe.allMs ??= atMs;
  probe.framesMs.push(atMs - before.atMs);
  before = { atMs, hasTasks: document.querySelector(".tasks a"), hasAll: document.querySelector(".map[aria-busy=false]") };
  requestAnimationFrame(onFrame);
});`;

interface Probe {
  readonly firstMs: number;
  readonly allMs: number;
  readonly framesMs: readonly number[];
}

export async function benchDashboard(progress: Progress): Promise<Report> {
  await using cluster = await LargeCluster.start();
  await cluster.fill(SERVICES, REPLICAS);
  using proxy = await DashboardProxy.listen(() => connect(cluster.manager.api.socketPath));
  await using browser = await launchChromium();
  const [loads, loadingMs] = await cluster.listDuring(() =>
    loadRepeatedly(browser, proxy.url, progress),
  );
  const page = await openMap(browser, proxy.url);
  const [framesMs, listsMs] = await cluster.listDuring(() => framesDuringChanges(page, cluster));
  return {
    bench: "dashboard",
    figures: [
      {
        name: "first_paint_ms",
        value: median(loads.map(({ firstMs }) => firstMs)),
        unit: "ms",
        target: 1_000,
        note: "nodes, totals and the first tasks",
      },
      { name: "all_tasks_ms", value: median(loads.map(({ allMs }) => allMs)), unit: "ms" },
      { name: "frame_ms_median", value: median(framesMs), unit: "ms" },
      {
        name: "frame_ms_max",
        value: Math.max(...framesMs),
        unit: "ms",
        target: 50,
        note: `${framesMs.filter((ms) => ms > 50).length} of ${framesMs.length} above`,
      },
      { name: "service_ls_ms_median", value: median(listsMs), unit: "ms" },
      { name: "service_ls_ms_max", value: Math.max(...listsMs), unit: "ms", target: 100 },
      {
        name: "service_ls_ms_max_loading",
        value: Math.max(...loadingMs),
        unit: "ms",
        note: "while the browser starts pages on the same cores",
      },
    ],
  };
}

async function loadRepeatedly(browser: Browser, url: string, progress: Progress): Promise<Probe[]> {
  const loads: Probe[] = [];
  for (let load = 0; load < LOADS; load++) {
    await using page = await openMap(browser, url);
    const probe = await page.evaluate<Probe>("probe");
    progress(`first tasks drawn after ${probe.firstMs.toFixed(0)} ms`);
    loads.push(probe);
  }
  return loads;
}

/** Opens the map with an empty cache. */
async function openMap(browser: Browser, url: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.addInitScript(PROBE);
  await page.goto(url);
  await waitUntil(() => page.evaluate("probe.allMs !== undefined"), LIMIT_MS, CHANGE_EVERY_MS);
  return page;
}

async function framesDuringChanges(page: Page, cluster: LargeCluster): Promise<readonly number[]> {
  await page.evaluate("probe.framesMs = []");
  for (let change = 0; change < CHANGES; change++)
    await Promise.all([cluster.scale(change, REPLICAS + 1), sleep(CHANGE_EVERY_MS)]);
  const { framesMs } = await page.evaluate<Probe>("probe");
  const showsAll = `document.querySelectorAll(".tasks a.good").length === ${SERVICES * REPLICAS + CHANGES}`;
  await waitUntil(() => page.evaluate(showsAll), LIMIT_MS, CHANGE_EVERY_MS);
  return framesMs;
}
