import { expect, test } from "vitest";

import { VolumeWorld } from "../../../../test/scenarios/volume-world.js";
import { listCopies } from "./list-volumes.js";

test("the copy of a host that has joined again is listed once", async () => {
  const disk = { data: { id: "copy", slot: "db.1" } };
  const volumes = await VolumeWorld.start(disk);
  await volumes.create("db");
  await volumes.setState("n1", "down");
  await volumes.join("again", disk, "n1");
  await volumes.settle();
  expect(listCopies(volumes.world.view)).toMatchObject([{ NodeID: "again", Role: "current" }]);
});
