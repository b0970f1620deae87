/** Autoscaling with real daemons whose tasks are processes: the workers of a queue in Valkey, and CPU time. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { chromiumObstacle, launchChromium } from "../../browser/chromium.js";
import { DESKTOP, reviewPage } from "../../browser/review-page.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { condaObstacle, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";

const VALKEY = { name: "valkey", packages: ["valkey-server"] };
const JOBS = 100;
const CREATE = "service create --quiet --no-resolve-image";
/** A worker finishes its job after SIGTERM, as those of the usual libraries do. */
const WORKER = `trap 'stopped=1' TERM
until [ "$stopped" ]; do
  job=$(setsid $CLI brpop jobs 1 | tail -n 1)
  [ "$job" ] && setsid sh -c "sleep 1; $CLI lpush done $job"
done`;

const start = useDaemons();
let leader: SkepdProcess;
let follower: SkepdProcess;

beforeAll(async () => {
  [leader, follower] = await Promise.all([start("host-a"), start("host-b")]);
  await leader.init(...STEADY_LEADER);
  await joinAsManager(follower, leader);
  await expectManagers([leader, follower]);
});

function skep(line: string, ...more: string[]): Promise<string> {
  return follower.skep.output([...line.split(" "), ...more]);
}

async function untilListed(pattern: RegExp): Promise<void> {
  await eventuallyPasses(async () => expect(await skep("service ls")).toMatch(pattern));
}

describeIf("the workers of a queue", condaObstacle(VALKEY) ?? chromiumObstacle(), () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-queue-"));
  const socket = join(folder, "valkey.sock");
  let client: string;
  let server: ChildProcess;
  const valkey = (...words: string[]): string =>
    execFileSync(client, ["-s", socket, ...words], { encoding: "utf8" }).trim();

  beforeAll(async () => {
    const programs = join(await provideConda(VALKEY), "bin");
    client = join(programs, "valkey-cli");
    chmodSync(folder, 0o755);
    const settings = [
      "--port",
      "0",
      "--unixsocket",
      socket,
      "--unixsocketperm",
      "777",
      "--save",
      "",
    ];
    server = spawn(join(programs, "valkey-server"), settings, { cwd: folder, stdio: "ignore" });
    await eventuallyPasses(async () => expect(valkey("ping")).toBe("PONG"));
  });

  afterAll(() => {
    server.kill();
    rmSync(folder, { recursive: true });
  });

  test("follow its length, and finish each job once", async () => {
    const scaling =
      "--autoscale-max 5 --autoscale-per-task 10 --autoscale-interval 1s --autoscale-down-after 10s";
    const command = ["--autoscale-cmd", "$CLI llen jobs", "--env", `CLI=${client} -s ${socket}`];
    await skep(`${CREATE} --name worker ${scaling}`, ...command, "none", "sh", "-c", WORKER);
    await untilListed(/worker .* 1\/1 \(scales 1-5, load 0%\)/);
    valkey("lpush", "jobs", ...Array.from({ length: JOBS }, (_, job) => String(job)));
    await untilListed(/worker .* 5\/5 /);
    await eventuallyPasses(async () => expect(valkey("llen", "jobs")).toBe("0"));
    await untilListed(/worker .* [1-4]\/[1-4] /);
    await untilListed(/worker .* 1\/1 /);
    const done = valkey("lrange", "done", "0", "-1").split("\n");
    expect([done.length, new Set(done).size]).toEqual([JOBS, JOBS]);
    expect(await skep("service explain worker")).toMatch(/1 to 5 +the load was \d+ by the command/);
  });

  test("have a chart in the dashboard", async () => {
    const dashboard = follower.skep.start(["dashboard", "--no-open"]);
    onTestFinished(() => dashboard.kill("SIGINT"));
    const [url] = await dashboard.waitForOutput(/http:\S+dashboard/);
    const browser = await launchChromium();
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ viewport: DESKTOP });
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
    await page.goto(`${url}#/services/worker`);
    await page.getByText("tasks that the load needs").waitFor();
    await page
      .getByRole("group", { name: "changes by the autoscaler" })
      .getByText("1 to 5")
      .waitFor();
    await reviewPage(page, "autoscaling");
  });

  test("stay as they are when the command fails, and say why without its password", async () => {
    const failing = "echo wrong password $PASSWORD; exit 3";
    await skep(
      "service update --quiet --env-add PASSWORD=hunter22 worker --autoscale-cmd",
      failing,
    );
    await eventuallyPasses(async () => {
      expect(await skep("service explain worker")).toContain(
        "the load is unknown, because the command exits with 3: wrong password ${PASSWORD}",
      );
    });
    await skep("service rm worker");
  });
});

test("a target of CPU that is added to a running service replaces no task, and adds one", async () => {
  const partlyBusy =
    "const step = () => { for (const end = Date.now() + 20; Date.now() < end;); setTimeout(step, 80); }; step();";
  await skep(`${CREATE} --name busy none`, process.execPath, "-e", partlyBusy);
  const [first = ""] = (await skep("service ps --quiet busy")).split("\n");
  await skep(
    "service update --quiet --autoscale-max 2 --autoscale-cpu 5% --autoscale-warm-up 1s busy",
  );
  await untilListed(/busy .* 2\/2 \(scales 1-2, load \d+%\)/);
  expect(await skep("service ps --quiet --filter desired-state=running busy")).toContain(first);
  expect(await skep("events --since 1h --until 0s --filter service=busy")).toMatch(
    /autoscaled=the load was \d+% CPU per task \(target 5%\)/,
  );
  await skep("service rm busy");
});
