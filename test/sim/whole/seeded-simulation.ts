/** The simulation of whole clusters, as the tests of its seeds run it. */
import type { SeededSimulation } from "../test-seeds.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run.js";
import { replayOf } from "./simulate.js";

export const CLUSTER_SIMULATION: SeededSimulation = {
  run: (seed) => runPlan(planOf(seed)),
  replay: replayOf,
};
