import { describe } from "vitest";

import { byTier } from "../../setup/tier.js";
import { CLUSTER_SEEDS, seedsBeyondMain } from "../suite-seeds.js";
import { testDeterminism, testSeeds } from "../test-seeds.js";
import { CLUSTER_SIMULATION } from "./seeded-simulation.js";

describe("simulated clusters", () => {
  testSeeds(byTier(seedsBeyondMain(CLUSTER_SEEDS)), CLUSTER_SIMULATION);
  testDeterminism(byTier({ gate: [3], release: [3, 11, 66] }), CLUSTER_SIMULATION);
});
