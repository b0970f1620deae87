import { describe } from "vitest";

import { RAFT_SEEDS } from "../suite-seeds.js";
import { testSeeds } from "../test-seeds.js";
import { RAFT_SIMULATION } from "./seeded-simulation.js";

describe("simulated Raft groups", () => {
  testSeeds(RAFT_SEEDS.main, RAFT_SIMULATION);
});
