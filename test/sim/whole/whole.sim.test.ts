import { describe } from "vitest";

import { CLUSTER_SEEDS } from "../suite-seeds.js";
import { testSeeds } from "../test-seeds.js";
import { CLUSTER_SIMULATION } from "./seeded-simulation.js";

describe("simulated clusters", () => {
  testSeeds(CLUSTER_SEEDS.main, CLUSTER_SIMULATION);
});
