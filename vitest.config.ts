/**
 * The test projects. `scripts/tiers.mjs` says which of them each tier runs; `SKEP_TEST_TIER=release`
 * chooses full counts and limits of latency (`test/setup/tier.ts`).
 */
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";

import { defineConfig } from "vitest/config";

import { patienceMs, slowdown } from "./test/setup/patience.js";
import { SummaryReporter } from "./test/setup/summary-reporter.js";

const MINUTE_MS = 60_000;

/**
 * What `npm test` leaves to the other tiers: further seeds, clusters of several hosts in one process, and
 * checks with programs that must be downloaded.
 */
const SLOW_TESTS = [
  "test/sim/**/*.seeds.test.ts",
  "{node,test/aws,test/package,test/routes}/**/*.slow.test.ts",
];

/** Part of `npm run check`: they need the AWS CDK, whose packages `npm test` does without. */
const CDK_TESTS = "deploy/aws/cdk/*.test.ts";

/** Part of `npm run check`: the rules of this repository. */
const TIDY = "test/tidy.test.ts";

const FAIL_ON_BUGS = fileURLToPath(new URL("./test/setup/fail-on-bugs.ts", import.meta.url));
const PROGRAMS = fileURLToPath(new URL("./test/setup/programs.mjs", import.meta.url));
const ENGINE = fileURLToPath(new URL("./test/setup/provide-engine.ts", import.meta.url));
const LABS = fileURLToPath(new URL("./test/setup/provide-labs.ts", import.meta.url));

const common = {
  testTimeout: patienceMs(3 * MINUTE_MS),
  hookTimeout: patienceMs(5 * MINUTE_MS),
  // The files share their worker's modules, which halves the time: a test undoes what it changes.
  isolate: false,
  setupFiles: FAIL_ON_BUGS,
};

/** @param groupOrder projects of one run take turns in this order */
function endToEnd(name: string, folders: string, groupOrder: number) {
  return {
    ...common,
    name,
    include: [`test/${folders}/**/*.test.ts`],
    globalSetup: [ENGINE, LABS],
    maxWorkers: 1,
    sequence: { groupOrder },
  };
}

export default defineConfig({
  test: {
    reporters: ["default", new SummaryReporter()],
    env: {
      // Node parses this file at each start, which can take longer than the start itself. Only npm needs it.
      NODE_EXTRA_CA_CERTS: "",
      SKEP_TEST_EXTRA_CA_CERTS: process.env["NODE_EXTRA_CA_CERTS"] ?? "",
      SKEP_TEST_SLOWDOWN: String(slowdown()),
    },
    // No retries: a flaky test has found a bug.
    retry: 0,
    // A forgotten `.only` would disable all other tests.
    allowOnly: false,
    projects: [
      {
        test: {
          ...common,
          name: "unit",
          include: [
            "{shared,manager,worker,node,cli,dashboard,deploy,bench,scripts,test}/**/*.test.ts",
          ],
          exclude: ["**/node_modules/**", "test/{e2e,release}/**", ...SLOW_TESTS, CDK_TESTS, TIDY],
          globalSetup: PROGRAMS,
          testTimeout: patienceMs(MINUTE_MS),
          expect: { poll: { timeout: patienceMs(30_000), interval: 10 } },
          // One more than there are cores, because some tests wait for timers and child processes.
          maxWorkers: availableParallelism() + 1,
        },
      },
      // Projects with another number of workers cannot run in the turn of the unit tests.
      { test: { ...common, name: "tidy", include: [TIDY], sequence: { groupOrder: 5 } } },
      { test: { ...common, name: "aws-cdk", include: [CDK_TESTS], sequence: { groupOrder: 5 } } },
      {
        test: {
          ...common,
          name: "slow",
          include: SLOW_TESTS,
          maxWorkers: 1,
          sequence: { groupOrder: 6 },
        },
      },
      // These files share only an engine, in which each finds its own containers by label.
      {
        test: { ...endToEnd("e2e", "e2e/{one-host,process-clusters,kernel}", 1), maxWorkers: 2 },
      },
      { test: endToEnd("lab-calm", "e2e/lab-calm", 2) },
      { test: endToEnd("lab-faults", "e2e/lab-faults", 3) },
      { test: { ...endToEnd("release", "release", 4), env: { SKEP_TEST_TIER: "release" } } },
    ],
  },
});
