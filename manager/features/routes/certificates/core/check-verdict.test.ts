import { expect, test } from "vitest";

import { sampleTask, type TaskSketch } from "../../../../../test/samples/objects.js";
import type { StoreView } from "../../../../store/core/view.js";
import { judgeRouters } from "./check-verdict.js";

const WAITS = { problem: "not every router has started" };
const DEAD = { dead: ["192.0.2.2"] };

test.each<[string, TaskSketch, { dead: string[] } | undefined, object]>([
  ["waits for a router that starts", { state: "preparing" }, DEAD, WAITS],
  ["waits for it also without the check", { state: "preparing" }, undefined, WAITS],
  ["goes on if every address answers", { state: "preparing" }, { dead: [] }, { dead: [] }],
  [
    "goes on beside a router that keeps failing",
    { state: "preparing", restartsAtMs: [0] },
    DEAD,
    DEAD,
  ],
  [
    "goes on beside a router that never starts",
    { state: "preparing", createdAtMs: -600_000 },
    DEAD,
    DEAD,
  ],
  ["goes on beside a lost host", { state: "running" }, DEAD, DEAD],
])("an order %s", (_, second, checked, verdict) => {
  const tasks = [sampleTask(), sampleTask(second)];
  const view = { serviceByName: () => ({}), tasksOfService: () => tasks } as unknown as StoreView;
  expect(judgeRouters(view, checked, 1_000)).toEqual(verdict);
});
