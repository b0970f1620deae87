import { describe, expect, test } from "vitest";

import { MAIN_SEEDS } from "../seed-counts.js";
import { testSeeds } from "../test-seeds.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run-seed.js";
import { SUITE_SEEDS } from "./suite-seeds.js";

describe("simulated Raft groups", () => {
  testSeeds(SUITE_SEEDS.slice(0, MAIN_SEEDS), {
    run: (seed) => runPlan(planOf(seed)),
    replay: (seed) => `npm run sim -- --from ${seed} --seeds 1 --trace`,
  });

  test.each([3, 11, 42])("behave identically for the same seed (%i)", async (seed) => {
    const [one, other] = [await runPlan(planOf(seed)), await runPlan(planOf(seed))];
    expect(other).toEqual(one);
  });
});
