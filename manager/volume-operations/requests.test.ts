import { expect, test } from "vitest";

import { N1, N2, OperationWorld } from "../../test/backups/operation-world.js";

test("a volume that no service has used is moved", async () => {
  const world = await OperationWorld.start({});
  world.ports.disks.push({ node: N1, id: "ida", name: "a", text: "by hand", labels: {} });
  world.ports.onChange();
  await world.pass(1);
  expect(await world.run("move", { nodeId: N2 })).toMatch(/^completed/);
  expect(world.disks).toEqual(["n2 a=by hand"]);
});
