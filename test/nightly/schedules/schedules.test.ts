/** Scheduled jobs with real daemons whose tasks are processes, from the command line and in Chromium. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { beforeAll, expect, onTestFinished, test } from "vitest";

import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf } from "../../setup/requirements.js";

const STACK = `
services:
  report:
    image: none
    networks: [host]
    command: [sh, -c, "echo no data; exit 3"]
    x-schedule: { cron: "0 0 29 2 *", time_zone: Asia/Tokyo, timeout: 1h }
networks:
  host: { external: true }
`;

const start = useDaemons();
let follower: SkepdProcess;

beforeAll(async () => {
  const [leader, other] = await Promise.all([start("host-a"), start("host-b")]);
  follower = other;
  await leader.init(...STEADY_LEADER);
  await joinAsManager(follower, leader);
  await expectManagers([leader, follower]);
});

function skep(line: string, ...more: string[]): Promise<string> {
  return follower.skep.output([...line.split(" "), ...more]);
}

test("a job runs on its schedule, and by hand while that is suspended", async () => {
  const create = "service create --no-resolve-image --name tick --schedule";
  expect(await skep(create, "@every 1s", "none", "echo", "hello")).toContain("next run 20");
  await eventuallyPasses(async () => {
    expect(await skep("service explain tick")).toMatch(/^1 .* UTC +<?\d+s +\w{12} +completed$/m);
  });
  await skep("service update --schedule-suspended --schedule-overlap allow tick");
  expect(await skep("service run tick")).toMatch(/started\nhello\nRun \d+ of tick completed/);
  expect(await skep("service ls")).toMatch(
    /tick +replicated job +0\/0 \(completed in <?\d+s, suspended\)/,
  );
});

test("a deployment starts no run, and a run that fails is an event", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-schedules-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "stack.yaml"), STACK);
  const deploy = `stack deploy --detach=false --resolve-image never -c ${folder}/stack.yaml shop`;
  expect(await skep(deploy)).toMatch(/next run \d+-02-28 15:00:00 UTC/);
  const { code, stderr, stdout } = await follower.skep.run(["service", "run", "shop_report"]);
  expect([code, stdout]).toEqual([1, "Run 1 of shop_report started\nno data\n"]);
  expect(stderr).toContain("Run 1 of shop_report failed: task: non-zero exit (3) on host-");
  expect(await skep(deploy)).toContain("Keeping service shop_report");
  const events = await skep("events --since 1h --until 0s -f type=job -f service=shop_report");
  expect(events).toMatch(/^.* job started .*\n.* job failed .*exit \(3\).*name=shop_report.*$/);
});

describeIf("the dashboard", chromiumObstacle(), () => {
  test("starts a run, and shows its result and its log", async () => {
    await skep("service create --no-resolve-image --name mail --schedule @yearly none echo sent");
    const dashboard = follower.skep.start(["dashboard", "--no-open"]);
    onTestFinished(() => dashboard.kill("SIGINT"));
    const [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: DESKTOP });
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
    await page.goto(`${url}#/services/mail`);
    await page.getByRole("button", { name: "Run now" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Run" }).click();
    const runs = page.getByRole("group", { name: "runs" });
    await runs.getByText("completed").waitFor();
    await reviewPage(page, "schedule");
    await runs.getByRole("link").click();
    await page.getByRole("log").getByText("sent").waitFor();
  });
});
