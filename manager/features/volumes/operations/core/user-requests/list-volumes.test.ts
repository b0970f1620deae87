import { expect, test } from "vitest";

import type { TaskId } from "../../../../../../shared/model/ids.js";
import { editSpec } from "../../../../../../test/scenarios/service-options.js";
import { VolumeWorld } from "../../../../../../test/scenarios/volume-world.js";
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

test("a slot with two tasks, as in an update, is named once", async () => {
  const { world } = await VolumeWorld.start({ data: { id: "copy", slot: "db.1" } });
  await world.createService(editSpec({ Name: "db" }, { image: "v1", volume: "data" }));
  await world.wait(10_000);
  const [task] = world.view.tasksOfService(world.service("db").id);
  const listed = await Promise.all([
    world.store.update((tx) => {
      tx.apply({ kind: "create-task", task: { ...task!, id: "successor" as TaskId } });
      return listCopies(tx.view);
    }),
    world.wait(1_000),
  ]);
  expect(listed[0]).toMatchObject([{ Tasks: ["db.1"] }]);
});
