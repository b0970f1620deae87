/** Canaries with real daemons whose tasks are processes, from the command line and in Chromium. */
import { beforeAll, expect, onTestFinished, test } from "vitest";

import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf } from "../../setup/requirements.js";

const start = useDaemons();
let leader: SkepdProcess;
let follower: SkepdProcess;

beforeAll(async () => {
  [leader, follower] = await Promise.all([start("host-a"), start("host-b")]);
  await leader.init(...STEADY_LEADER);
  await joinAsManager(follower, leader);
  await expectManagers([leader, follower]);
});

function service(line: string): Promise<string> {
  return follower.skep.output(["service", ...line.split(" ")]);
}

async function runningIds(name: string): Promise<string[]> {
  return (await service(`ps --quiet --filter desired-state=running ${name}`)).split("\n").sort();
}

/** @returns the stable tasks */
async function holdAtCanaries(name: string): Promise<string[]> {
  await service(
    `create --name ${name} --replicas 2 --canary 2 --update-monitor 200ms none sleep 10000`,
  );
  const stable = await runningIds(name);
  expect(await service(`update --env-add A=1 ${name}`)).toContain(`skep service promote ${name}`);
  return stable;
}

test("an abort keeps the stable tasks, and a promotion keeps the canaries", async () => {
  const stable = await holdAtCanaries("web");
  expect(await service("explain web")).toMatch(/^1 \(stable\) +2 .*\n2 \(canary\) +2 /m);
  await service("abort web");
  expect(await runningIds("web")).toEqual(stable);

  await service("update --env-add A=2 web");
  const canaries = (await runningIds("web")).filter((id) => !stable.includes(id));
  expect(canaries).toHaveLength(2);
  await service("promote web");
  expect(await runningIds("web")).toEqual(canaries);
});

describeIf("the dashboard", chromiumObstacle(), () => {
  test("shows the revisions of a hold, and ends it", async () => {
    const stable = await holdAtCanaries("shop");
    const dashboard = follower.skep.start(["dashboard", "--no-open"]);
    onTestFinished(() => dashboard.kill("SIGINT"));
    const [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: DESKTOP });
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
    const end = async (name: string): Promise<void> => {
      await page.getByRole("button", { name }).click();
      await page.getByRole("dialog").getByRole("button", { name }).click();
    };
    await page.goto(`${url}#/services/shop`);
    await page.getByRole("cell", { name: "2 (canary)" }).waitFor();
    await reviewPage(page, "canaries");
    await end("Abort");
    await eventuallyPasses(async () => expect(await runningIds("shop")).toEqual(stable));

    await service("update --env-add A=2 shop");
    const canaries = (await runningIds("shop")).filter((id) => !stable.includes(id));
    await page.getByRole("cell", { name: "4 (canary)" }).waitFor();
    await end("Promote");
    await eventuallyPasses(async () => expect(await runningIds("shop")).toEqual(canaries));
  });
});
