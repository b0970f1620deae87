import { expect, test } from "vitest";

import { byTier } from "../../setup/tier.js";
import { PROBLEM_SEEDS, seedsByTier } from "../suite-seeds.js";
import { replayOf } from "./cluster.simulation.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run.js";

test("problems follow their conditions through faults and elections", async () => {
  let closed = 0;
  for (const seed of byTier(seedsByTier(PROBLEM_SEEDS))) {
    const { violation } = await runPlan(planOf(seed), (line) => {
      if (/ problem \S+ closes$/.test(line)) closed++;
    });
    expect(violation, replayOf(seed)).toBeUndefined();
  }
  expect(closed).toBeGreaterThan(0);
});
