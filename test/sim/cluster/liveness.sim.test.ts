/** For more seeds: `SKEP_SIM_SEEDS=1000 npx vitest run test/sim/cluster/liveness`. */
import { expect, test } from "vitest";

import { FAULT_SCENARIOS, simulationOf } from "./fault-scenarios.js";
import { runSimulation } from "./run-simulation.js";

const SEEDS = Number(process.env["SKEP_SIM_SEEDS"] ?? 12);
const FIRST = Number(process.env["SKEP_SIM_FIRST"] ?? 0);
/** A seed takes a tenth of a second, and several seconds on a busy machine. */
const TIMEOUT_MS = 30_000 + SEEDS * 3_000;

test.each(FAULT_SCENARIOS)(
  "clusters with faults: %s",
  async (kind) => {
    for (let number = FIRST; number < FIRST + SEEDS; number++) {
      const { violations, log } = await runSimulation(simulationOf(kind, number));
      const replayCommand = `SKEP_SIM_FIRST=${number} SKEP_SIM_SEEDS=1 npx vitest run test/sim/cluster -t ${kind}`;
      expect(violations, `${replayCommand}\n${violations.join("\n")}\n\n${log}`).toEqual([]);
    }
  },
  TIMEOUT_MS,
);

test.each([
  [107, "check: a former leader's messages to itself do not count"],
  [354, "an agent waited for a welcome on a connection that a partition had stalled"],
  [785, "check: a slow disk commits a decision late"],
  [1067, "check: unreachable followers delay the search for the leader"],
  [1250, "check: the network was slow for most of a wait"],
])(
  "seed %i with witnesses, which found: %s",
  async (number) => {
    expect((await runSimulation(simulationOf("witnesses", number))).violations).toEqual([]);
  },
  TIMEOUT_MS,
);
