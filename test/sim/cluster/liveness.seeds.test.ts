import { expect, test } from "vitest";

import { byTier } from "../../setup/tier.js";
import { AGENT_SEEDS, seedsBeyondMain } from "../suite-seeds.js";
import { simulationOf } from "./fault-scenarios.js";
import { runSimulation } from "./run-simulation.js";
import { testScenarios } from "./test-scenarios.js";

testScenarios(byTier(seedsBeyondMain(AGENT_SEEDS)));

test.each([
  ["a former leader sends messages to itself", 107],
  ["a slow disk commits a decision late", 785],
  ["unreachable followers delay the search for the leader", 1067],
  ["the network is slow for most of a wait", 1250],
])("the checks raise no false alarm when %s (seed %i)", async (_situation, seed) => {
  expect((await runSimulation(simulationOf("witnesses", seed))).violations).toEqual([]);
});
