import { describe, expect, test } from "vitest";

import { MAIN_SEEDS } from "../seed-counts.js";
import { testSeeds } from "../test-seeds.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run.js";
import { replayOf } from "./simulate.js";
import { SUITE_SEEDS } from "./suite-seeds.js";

describe("simulated clusters", () => {
  testSeeds(SUITE_SEEDS.slice(0, MAIN_SEEDS), {
    run: (seed) => runPlan(planOf(seed)),
    replay: replayOf,
  });

  test.each([3, 11, 66])("are deterministic (seed %i)", async (seed) => {
    const [one, other] = [await runPlan(planOf(seed)), await runPlan(planOf(seed))];
    expect(other).toEqual(one);
  });
});
