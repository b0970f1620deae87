import { expect, onTestFinished, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import { DispatcherWorld } from "../../test/dispatcher-world.js";

test("a host that shuts down is down at once, and ready when it returns", async () => {
  const world = await DispatcherWorld.start();
  onTestFinished(() => world.stop());
  const id = await world.node();
  await world.apply(world.task(id, "t1", { state: "running" }));
  const agent = await world.session(id);
  await agent.reportShutdown();
  const down = { state: "down", message: "the host shuts down" };
  expect(world.view.node(id)?.status).toMatchObject(down);
  // Its engine has not stopped the task yet, so the task still holds its resources.
  expect(world.view.task("t1" as TaskId)?.status.state).toBe("running");
  await world.clock.advance(60_000);
  expect(world.view.node(id)?.status).toMatchObject(down);
  await world.session(id);
  expect(world.view.node(id)?.status.state).toBe("ready");
});
