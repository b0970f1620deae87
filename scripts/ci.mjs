/**
 * The gate, started by `.ci/run`: the checks, and if they pass, `npm test` and then the other tests
 * of the gate. Its last line has the totals.
 */
import { report, runTests } from "./test-runs.mjs";
import { gateRuns } from "./tiers.mjs";

const checks = await runTests({ name: "check", command: ["npm", "run", "check"] }, "alone");
const summaries = [checks];
if (checks.failures.length === 0) {
  summaries.push(await runTests({ name: "test", command: ["npm", "test"] }, "alone"));
  summaries.push(...(await Promise.all(gateRuns().map((run) => runTests(run, "shared")))));
}
report(summaries);
