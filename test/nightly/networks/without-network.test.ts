/** A skepd without permission to configure networks reports this, and supports everything else. */
import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { runningTasks } from "../../e2e/shared-skepd.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithEngine } from "../../setup/requirements.js";

/** Drops only CAP_NET_ADMIN from root; other users do not have it. */
const WITHOUT_NET_ADMIN =
  process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-net_admin", "--"] : [];

describeWithEngine("a host without CAP_NET_ADMIN", (engineSocket) => {
  test("reports this in its node description, and runs tasks without cluster networks", async () => {
    const flags = ["--networks", "auto"];
    const settings = {
      engine: "docker",
      engineSocket,
      flags,
      launcher: WITHOUT_NET_ADMIN,
    } as const;
    await using skepd = await SkepdProcess.init(settings);
    const inspect = ["node", "inspect", "self", "--format"];
    const label = '{{index .Description.Engine.Labels "skep.network"}}';
    // A node whose engine is slow registers first, and sends its description later.
    await eventuallyPasses(async () => {
      expect(await skepd.skep.output([...inspect, label])).toMatch(
        /^unavailable: skepd runs without CAP_NET_ADMIN\b/,
      );
    });
    const plugins = await skepd.skep.output([...inspect, "{{json .Description.Engine.Plugins}}"]);
    expect(plugins).toContain('"Name":"bridge"');
    const ofEngine = ["info", "--format", "{{.Plugins.Network}}"];
    expect(await dockerCommand(engineSocket)!.output(ofEngine)).toContain("overlay");
    expect(plugins).not.toContain("overlay");
    const page = await skepd.skep.output(["node", "inspect", "self", "--pretty"]);
    expect(page).toMatch(/^ - skep\.network=unavailable: skepd runs without CAP_NET_ADMIN/m);
    expect(page).not.toContain("overlay");
    expect(skepd.logged("no overlay networks and no ingress on this host")).toHaveLength(1);

    const create = ["service", "create", "--detach", "--no-resolve-image", "--name", "web"];
    await skepd.skep.output([
      ...create,
      "--stop-signal",
      "SIGKILL",
      "skep/busybox:1",
      "sleep",
      "10000",
    ]);
    await eventuallyPasses(async () => {
      expect(await runningTasks(skepd, "web")).toBe(1);
    });
  });
});

test("a host with the process engine reports that its tasks have no networks", async () => {
  await using skepd = await SkepdProcess.init({ engine: "process" });
  await eventuallyPasses(async () => {
    const page = await skepd.skep.output(["node", "inspect", "self", "--pretty"]);
    expect(page).toMatch(/^ - skep\.network=unavailable: tasks are plain processes/m);
  });
});
