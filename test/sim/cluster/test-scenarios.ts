/** Tests that simulated agents and managers keep all invariants with each kind of faults. */
import { expect, test } from "vitest";

import { FAULT_SCENARIOS, simulationOf } from "./fault-scenarios.js";
import { runSimulation } from "./run-simulation.js";

export function testScenarios(seeds: readonly number[]): void {
  test.each(FAULT_SCENARIOS)("clusters with faults: %s", async (kind) => {
    for (const seed of seeds) {
      const { violations, log } = await runSimulation(simulationOf(kind, seed));
      const replay = `npm run sim -- agents --kind ${kind} --first ${seed} --seeds 1`;
      expect(violations, `${replay}\n${violations.join("\n")}\n\n${log}`).toEqual([]);
    }
  });
}
