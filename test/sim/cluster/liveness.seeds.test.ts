import { expect, test } from "vitest";

import { MAIN_AGENT_SEEDS } from "../seed-counts.js";
import { simulationOf } from "./fault-scenarios.js";
import { runSimulation } from "./run-simulation.js";
import { testScenarios } from "./test-scenarios.js";

/** Of each kind of faults; `npm run sim -- agents` runs more. */
const SUITE_SEEDS = 12;

testScenarios(MAIN_AGENT_SEEDS, SUITE_SEEDS);

test.each([
  [107, "check: a former leader's messages to itself do not count"],
  [354, "an agent waited for a welcome on a connection that a partition had stalled"],
  [785, "check: a slow disk commits a decision late"],
  [1067, "check: unreachable followers delay the search for the leader"],
  [1250, "check: the network was slow for most of a wait"],
])("seed %i with witnesses, which found: %s", async (number) => {
  expect((await runSimulation(simulationOf("witnesses", number))).violations).toEqual([]);
});
