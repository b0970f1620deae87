/** The life of a log on a real daemon, which is the same with both engines. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeWithEngine } from "../../setup/requirements.js";

const CREATE = "service create --detach --no-resolve-image --name web --label a=b".split(" ");

describeWithEngine("a log outlives its service and skepd, but not the cluster", (engineSocket) => {
  test("with containers", async () => {
    await using skepd = await SkepdProcess.init({ engine: "docker", engineSocket });
    await checkKeptLogs(skepd);
  });

  test("with processes", async () => {
    await using skepd = await SkepdProcess.init({ engine: "process" });
    await checkKeptLogs(skepd);
  });
});

async function checkKeptLogs(skepd: SkepdProcess): Promise<void> {
  const folder = join(skepd.dataDir, "worker", "logs");
  const expectAnswer = (path: string, pattern: RegExp): Promise<unknown> =>
    eventuallyPasses(async () => expect((await skepd.call({ path })).text).toMatch(pattern));
  const run = async (word: string): Promise<void> => {
    const script = `trap "echo bye; exit" TERM; echo ${word}; sleep 1000 & wait`;
    await skepd.skep.output([...CREATE, "skep/busybox:1", "sh", "-c", script]);
    await expectAnswer("/services/web/logs?stdout=1", new RegExp(word));
  };

  await run("first");
  await skepd.call({ method: "DELETE", path: "/services/web" });
  await expectAnswer("/tasks", /^\[\]/);
  await expectAnswer("/services/web/logs?stdout=1&earlier=1", /bye/);
  await skepd.killAndStart();
  await run("second");

  const shown = await skepd.skep.output(["service", "logs", "--grep", "^[bfs]", "web"]);
  expect(shown.replaceAll(/^web\.1\.\w{12}@\S+ +\| /gm, "")).toBe("first\nbye\nsecond");
  expect(await skepd.docker.output(["service", "logs", "web"])).toMatch(/^\S+ +\| second$/);

  expect(readdirSync(folder)).toHaveLength(1);
  await skepd.call({ method: "POST", path: "/swarm/leave?force=1" });
  expect(existsSync(folder)).toBe(false);
}
