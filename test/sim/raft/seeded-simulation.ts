/** The simulation of Raft groups, as the tests of its seeds run it. */
import type { SeededSimulation } from "../test-seeds.js";
import { planOf } from "./plan.js";
import { runPlan } from "./run-seed.js";

export const RAFT_SIMULATION: SeededSimulation = {
  run: (seed) => runPlan(planOf(seed)),
  replay: (seed) => `npm run sim -- --from ${seed} --seeds 1 --trace`,
};
