import { describe } from "vitest";

import { byTier } from "../../setup/tier.js";
import { CLUSTER_SEEDS, seedsByTier } from "../suite-seeds.js";
import { type SeededSimulation, testDeterminism, testSeeds } from "../test-seeds.js";
import { replayOf } from "./cluster.simulation.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run.js";

const CLUSTER_SIMULATION: SeededSimulation = {
  run: (seed) => runPlan(planOf(seed)),
  replay: replayOf,
};

describe("simulated clusters", () => {
  testSeeds(byTier(seedsByTier(CLUSTER_SEEDS)), CLUSTER_SIMULATION);
  testDeterminism(byTier({ gate: [3], release: [3, 11, 66] }), CLUSTER_SIMULATION);
});
