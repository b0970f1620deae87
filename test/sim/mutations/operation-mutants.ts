/** Mutants of the operations that the leader carries out without a client. */
import type { Mutant } from "./mutant.js";

export const OPERATION_MUTANTS: readonly Mutant[] = [
  {
    name: "the next leader does not drain after the moves",
    file: "manager/features/drain/core/plan-drain.ts",
    find: "if (failure !== undefined) fail(failure);",
    replace: 'if (failure || !input.results.has("move")) fail("the move is unknown");',
    caughtBy: "test/sim/volumes/drain.sim.test.ts",
  },
];
