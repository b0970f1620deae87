/** Mutants of the keeper of problems: its damping, the folding of effects, and elections. */
import type { Mutant } from "./mutant.js";

const HEALTHY = "test/sim/month/month.seeds.test.ts";
const WITH_FAULTS = "test/sim/whole/problems.seeds.test.ts";

export const PROBLEM_MUTANTS: readonly Mutant[] = [
  {
    name: "a problem opens without damping",
    file: "manager/monitoring/problems/core/damping.ts",
    find: "this.hasLasted(finding) &&",
    replace: "",
    caughtBy: HEALTHY,
  },
  {
    name: "an effect is a problem of its own",
    file: "manager/monitoring/problems/core/group-findings.ts",
    find: "if (cause !== undefined) causes.set(finding, cause);",
    replace: "",
    caughtBy: HEALTHY,
  },
  {
    name: "a problem never closes",
    file: "manager/monitoring/problems/core/plan-problems.ts",
    find: "damping.absentForMs(key) < facts.closesAfterMs",
    replace: "true",
    caughtBy: WITH_FAULTS,
  },
  {
    name: "a new leader opens each problem again",
    file: "manager/monitoring/problems/problem-keeper.ts",
    find: 'const records = listRecords(input.view, "problem");',
    replace: `plan.first ??= input.view.sequence;
      const records = listRecords(input.view, "problem").filter(({ version }) => version > plan.first);`,
    caughtBy: WITH_FAULTS,
  },
  {
    name: "a new leader closes a problem without damping",
    file: "manager/monitoring/problems/core/damping.ts",
    find: "lastSeenMs: nowMs, progress: 1",
    replace: "lastSeenMs: -Infinity, progress: 1",
    caughtBy: WITH_FAULTS,
  },
];
