/** Mutants that take a service below its minimum of ready tasks, or that wait although it has a spare one. */
import type { Mutant } from "./mutant.js";

const CORE = "manager/orchestration/orchestrator/core";

export const MINIMUM_MUTANTS: readonly Mutant[] = [
  {
    name: "two stops take the same spare task",
    file: `${CORE}/admit-stops.ts`,
    find: "if (task) availability.take(task);",
    replace: "",
    caughtBy: "test/scenarios/min-available.txt",
  },
  {
    name: "the last spare task is never taken",
    file: `${CORE}/availability.ts`,
    find: "this.ready - lost >= this.minimum",
    replace: "this.ready - lost > this.minimum",
    caughtBy: "test/scenarios/min-available.txt",
  },
  {
    name: "a drain goes on waiting when a task becomes ready",
    file: "manager/orchestration/orchestrator/orchestrator.ts",
    find: "minAvailable(service.frame) > 0",
    replace: "false",
    caughtBy: "test/scenarios/min-available.txt",
  },
  {
    name: "the task of a host that returns counts at once",
    file: `${CORE}/availability.ts`,
    find: " && !(task.id in absent)",
    replace: "",
    caughtBy: "test/scenarios/min-available.txt",
  },
  {
    name: "a move ignores the minimum",
    file: "manager/scheduling/volumes/core/volume-stops.ts",
    find: 'operation.operation === "move"',
    replace: "false",
    caughtBy: "test/sim/volumes/minimum.sim.test.ts",
  },
  {
    name: "two operations claim the same spare task",
    file: "manager/scheduling/volumes/core/volume-stops.ts",
    find: " ?? claimed",
    replace: "",
    caughtBy: "test/sim/volumes/minimum.sim.test.ts",
  },
];
