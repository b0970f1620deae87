/** The minimum holds where a transcript would be too long, and needs managers that know it. */
import { expect, test } from "vitest";

import { checkMinAvailable } from "../../manager/api/services/core/min-available.js";
import type { NodeId } from "../../shared/model/ids.js";
import { isReady } from "../../shared/model/task.js";
import { runCommand } from "./commands.js";
import { World } from "./world.js";

test("an update of more tasks than one command holds takes all spare ones, and no more", async () => {
  const world = await World.start("large minimum");
  const create =
    "create db replicas=520 image=v1 min-available=10 order=stop-first parallelism=0 failure-action=continue";
  const update = "update db image=sick health-cmd=/alive";
  for (const line of ["nodes 3", create, "wait 1s", update, "wait 1s"])
    await runCommand(world, line);
  expect(world.view.tasks().filter(isReady)).toHaveLength(10);
  await world.stop();
});

test("a manager of an earlier release prevents a minimum", async () => {
  const world = await World.start("earlier manager");
  await runCommand(world, "nodes 1");
  const node = {
    ...world.node("n1"),
    id: "old" as NodeId,
    description: {},
    manager: { memberId: "1", address: "" },
  };
  await world.change({ kind: "create-node", node });
  expect(() => checkMinAvailable(world.view, { Labels: { "skep.min-available": "1" } })).toThrow(
    "needs a newer release",
  );
  await world.stop();
});

test.each([[[2]], [[2, 3]]])(
  "a lost member does not take the turn of the broken members %j",
  async (broken) => {
    const world = await World.start("lost and broken");
    const create =
      "create db replicas=3 image=v1 min-available=2 max-per-node=1 order=stop-first parallelism=1 ready=80";
    const faults = ["down n1", ...broken.map((slot) => `close-port db.${slot}`), "wait 60s"];
    for (const line of ["nodes 3", create, "wait 1s", ...faults, "update db image=v2", "wait 60s"])
      await runCommand(world, line);
    const serving = world.view
      .tasks()
      .filter((task) => task.desired === "running" && isReady(task));
    expect(serving.map(({ nodeId }) => nodeId).sort()).toEqual(["n2", "n3"]);
    await world.stop();
  },
);
