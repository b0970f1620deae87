/** A drain that takes volumes along has no client here, and loses its leader during a move. */
import { expect, test } from "vitest";

import { allOperations } from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { closeScene, openScene } from "./scene.js";
import { World } from "./world.js";

test("the next leader moves all volumes, and only then drains the host", async () => {
  const world = new World({ seed: "drain", managers: 2, workers: 2 });
  const scene = await openScene(world, ["plain", "db", "site"]);
  const host = world.hosts.find((one) => one.running().length === 2)!;
  await scene.user.drainWithVolumes(host);
  const isMoving = () => allOperations(world.view).some(({ operation }) => operation === "move");
  expect(await world.until(isMoving, 20_000)).toBe(true);

  world.cluster.leader!.kill();
  world.cluster.elect(1);
  const isDrained = () => world.view.node(host.worker.nodeId)?.spec.Availability === "drain";
  expect(await world.until(isDrained, 120_000)).toBe(true);
  expect(host.copies).toEqual([]);

  await closeScene(scene);
  expect(world.violation).toBeUndefined();
});
