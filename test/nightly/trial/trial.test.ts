/** The PostgreSQL recipe, with Skep's verdict, under seeded faults. docs/design/testing.md describes the trial. */
import { beforeAll, beforeEach, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { RunningDatabase } from "../../postgres/running-database.js";
import { CUT } from "../../postgres/trial/faults.js";
import { planFault } from "../../postgres/trial/plan.js";
import { runTrial } from "../../postgres/trial/run-trial.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";

const STEP_TIMEOUT_MS = patienceMs(900_000);
const PRINT_LOGS = `for task in $(docker ps --format '{{.Names}}'); do
  echo "the log of $task ends with"; docker logs --timestamps --tail 60 "$task" 2>&1
done`;

const seed = process.env["SKEP_TRIAL_SEED"] ?? "1";
const ranges = process.env["SKEP_TRIAL_FAULTS"] ?? "1-50";
const numbers = ranges.split(",").flatMap(numbersIn);

function numbersIn(range: string): number[] {
  const [first = 0, last = first] = range.split("-").map(Number);
  if (!/^[1-9]\d*(-\d+)?$/.test(range) || last < first)
    throw new Error(`SKEP_TRIAL_FAULTS takes numbers and ranges such as 3,11-20, not "${range}"`);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

describeWithLab("PostgreSQL with writers on all hosts", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 3, data: "ext4" });
  let database: RunningDatabase;

  beforeAll(async () => {
    const env = { DB_FAST_FAILOVER: "true" };
    database = await RunningDatabase.start(cluster.lab, { env, isPrebuilt: true });
  }, STEP_TIMEOUT_MS);

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => {
      for (const { name } of cluster.lab.hosts)
        if (cluster.lab.isOn(name) && !cluster.lab.isPaused(name))
          console.error((await cluster.lab.exec(name, ["sh", "-c", PRINT_LOGS])).stdout);
    });
  });

  test(
    "loses rows with asynchronous commit",
    { timeout: STEP_TIMEOUT_MS },
    async ({ onTestFinished }) => {
      await database.sql("alter role app set synchronous_commit = local");
      onTestFinished(async () => {
        await database.sql("alter role app reset synchronous_commit");
      });
      const faults = [{ ...planFault(seed, 1), fault: CUT }];
      await expect(runTrial(cluster.lab, { stack: database.stack, faults, seed })).rejects.toThrow(
        /\d+ acknowledged rows are lost/,
      );
    },
  );

  test(
    `loses no row, and returns by itself (seed ${seed}, faults ${ranges})`,
    { timeout: (numbers.length + 1) * 2 * STEP_TIMEOUT_MS },
    async () => {
      const faults = numbers.map((number) => planFault(seed, number));
      await runTrial(cluster.lab, { stack: database.stack, faults, seed });
    },
  );
});
