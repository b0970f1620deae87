/** A manager whose data folder has no space left. */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectNodes, expectSleepingTasks } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf } from "../../setup/requirements.js";

const DISK_BYTES = 8 * 2 ** 20;
const obstacle = process.getuid?.() === 0 ? undefined : "only root can mount a file system";

describeIf("a manager on a full disk", obstacle, () => {
  test("starts with its tasks, names the disk where it needs space, and recovers", async () => {
    const skepd = await SkepdProcess.start({ engine: "process", hostname: "host" });
    const { dataDir, skep } = skepd;
    await skepd.kill("SIGTERM");
    mkdirSync(dataDir, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${DISK_BYTES},mode=700`, "none", dataDir]);
    onTestFinished(async () => {
      await skep.run(["swarm", "leave", "--force"]);
      await skepd.kill("SIGTERM");
      execFileSync("umount", ["--lazy", dataDir]);
      await skepd[Symbol.asyncDispose]();
    });
    const filler = join(dataDir, "other-data");
    const fill = (): void =>
      expect(() => writeFileSync(filler, Buffer.alloc(DISK_BYTES))).toThrow("ENOSPC");

    await skepd.start();
    fill();
    const full = `the disk of ${dataDir} is full`;
    expect((await skep.run(["swarm", "init"])).stderr).toContain(full);
    rmSync(filler);
    await skepd.init();
    await skep.output(["service", "create", "--detach", "--name", "web", "none", "sleep", "10000"]);
    const tasks = await expectSleepingTasks(skepd, 1);

    await skepd.kill();
    fill();
    await skepd.start();
    await expectNodes(skepd, ["Leader host Ready"]);
    expect(await skep.output(["service", "ls", "--format", "{{.Name}}"])).toBe("web");
    expect(await expectSleepingTasks(skepd, 1)).toEqual(tasks);

    rmSync(filler);
    await eventuallyPasses(async () => {
      await skep.output(["service", "scale", "--detach", "web=2"]);
    });
    await expectSleepingTasks(skepd, 2);
  });
});
