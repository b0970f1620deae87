import { describe } from "vitest";

import { byTier } from "../../setup/tier.js";
import { RELEASE_SEEDS, seedsByTier } from "../suite-seeds.js";
import { type SeededSimulation, testDeterminism, testSeeds } from "../test-seeds.js";
import { replayOf, runSeed } from "./run-seed.js";

const SIMULATION: SeededSimulation = { run: runSeed, replay: replayOf };

describe("simulated clusters with deployments", () => {
  testSeeds(byTier(seedsByTier(RELEASE_SEEDS)), SIMULATION);
  testDeterminism(byTier({ gate: [], release: [3] }), SIMULATION);
});
