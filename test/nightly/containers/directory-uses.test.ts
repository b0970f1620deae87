/** What a real daemon remembers and reports of its host's directories. */
import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { ProjectFolder } from "../../project-folder.js";
import { describeWithEngine } from "../../setup/requirements.js";

const CREATE = "service create --detach --no-resolve-image --label skep.directories.stay=true";

describeWithEngine("the uses of a directory", (engineSocket) => {
  test("outlast their service and skepd", async () => {
    using folder = new ProjectFolder({ file: "" });
    await using skepd = await SkepdProcess.init({ engine: "docker", engineSocket });
    const run = async (name: string, slots: readonly string[]): Promise<void> => {
      const mount = ["--mount", `type=bind,source=${folder.path},target=/data`];
      await skepd.skep.output([...CREATE.split(" "), ...mount, "--name", name, "skep/busybox:1"]);
      const DirectoryUses = slots.map((Slot) => ({ Slot, Path: folder.path, Stays: true }));
      await eventuallyPasses(async () => {
        const nodes: unknown = JSON.parse((await skepd.call({ path: "/nodes" })).text);
        expect(nodes).toMatchObject([{ Description: { DirectoryUses } }]);
      });
      await skepd.call({ method: "DELETE", path: `/services/${name}` });
      await eventuallyPasses(async () =>
        expect((await skepd.call({ path: "/tasks" })).text).toMatch(/^\[\]/),
      );
    };
    await run("first", ["first.1"]);
    await skepd.killAndStart();
    await run("second", ["second.1", "first.1"]);
  });
});
