/** `--engine` is obeyed by a host that is already in a cluster. */
import { expect, test } from "vitest";

import { containersOf } from "../../e2e/cluster-containers.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands } from "../../e2e/task-processes.js";
import { describeWithEngine } from "../../setup/requirements.js";

describeWithEngine("a node that restarts with another engine", (engineSocket) => {
  test("runs its tasks there, and leaves none in the former one", async () => {
    await using skepd = await SkepdProcess.init({ engine: "process", engineSocket });
    const create = ["service", "create", "--detach", "--no-resolve-image", "--name", "web"];
    await skepd.skep.output([
      ...create,
      "--stop-signal",
      "SIGKILL",
      "skep/busybox:1",
      "sleep",
      "10000",
    ]);
    const runIn = async (processes: number, containers: number): Promise<void> => {
      await eventuallyPasses(async () => {
        expect(await taskCommands(skepd.dataDir)).toHaveLength(processes);
        const present = await containersOf(engineSocket, await skepd.clusterId());
        expect(present.filter(({ running }) => running)).toHaveLength(containers);
      });
    };
    await runIn(1, 0);
    await skepd.restartWith(["--engine", "docker"]);
    await runIn(0, 1);
    // Other requests reach the same engine.
    expect((await skepd.call({ path: "/containers/json" })).status).toBe(200);
    // Without the option the engine stays: it also gets the next task.
    await skepd.restartWith(["--engine", "auto"]);
    await skepd.skep.output(["service", "scale", "--detach", "web=2"]);
    await runIn(0, 2);
    await skepd.restartWith(["--engine", "process"]);
    await runIn(2, 0);
  });
});
