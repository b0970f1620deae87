import { describe } from "vitest";

import { byTier } from "../../setup/tier.js";
import { RAFT_SEEDS, seedsBeyondMain } from "../suite-seeds.js";
import { testDeterminism, testSeeds } from "../test-seeds.js";
import { RAFT_SIMULATION } from "./seeded-simulation.js";

describe("simulated Raft groups", () => {
  testSeeds(byTier(seedsBeyondMain(RAFT_SEEDS)), RAFT_SIMULATION);
  testDeterminism(byTier({ gate: [3], release: [3, 11, 42] }), RAFT_SIMULATION);
});
