/** What a stop for an operation on its volume does to the runs of a schedule. */
import { expect, test } from "vitest";

import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { end, startWith, stop } from "../stopped-volume.js";

test.each([
  ["is running", 59.5, ["completed"]],
  ["falls due", 70, ["completed", "completed"]],
])("a run that %s waits for the stop, beyond its timeout", async (_name, seconds, expected) => {
  const Labels = {
    "skep.schedule": "* * * * *",
    "skep.schedule.timeout": "10s",
    "skep.schedule.overlap": "replace",
  };
  const world = await startWith(
    { mode: "replicated-job", image: "once", restart: "none" },
    { Labels },
  );
  await world.wait(seconds * SECOND_MS);
  await stop(world);
  await world.wait(3.5 * MINUTE_MS);
  const states = () =>
    world
      .service("db")
      .schedule!.runs.map(({ state }) => state)
      .filter((state) => state !== "skipped");
  expect(states().at(-1)).toBe("running");
  await end(world);
  await world.wait(2 * SECOND_MS);
  expect(states()).toEqual(expected);
});
