/**
 * The test projects. `scripts/tiers.mjs` says which of them each tier runs; `SKEP_TEST_TIER=release`
 * chooses further inputs and limits of latency (`test/setup/tier.ts`).
 */
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";

import { defineConfig } from "vitest/config";

import { patienceMs, slowdown } from "./test/setup/patience.js";
import { SummaryReporter } from "./test/setup/summary-reporter.js";

const MINUTE_MS = 60_000;

/** The unit tests of `npm test`: the decisions, the model, and the transcripts of the orchestrator. */
const QUICK_TESTS = [
  "{manager,worker,node,cli,deploy}/**/core/**/*.test.ts",
  "{shared,test/scenarios}/**/*.test.ts",
];

/** The end-to-end test of `npm test`. It needs neither an engine nor root. */
const MAIN_JOB = "test/e2e/main-job.test.ts";

/** For the release tier: clusters in one process, programs that must be downloaded, and large sizes. */
const SLOW_TESTS = "{cli,manager,node,scripts,test}/**/*.slow.test.ts";

const SEED_TESTS = "test/sim/**/*.seeds.test.ts";

/** The tests of simulated clusters take long, so the gate runs them beside its journeys. */
const SIMULATION_TESTS = "test/sim/**/*.test.ts";

/** Part of `npm run check`: they need the AWS CDK, whose packages `npm test` does without. */
const CDK_TESTS = "deploy/aws/cdk/*.test.ts";

/** Part of `npm run check`: the rules of this repository. */
const TIDY = "test/tidy.test.ts";

const FAIL_ON_BUGS = fileURLToPath(new URL("./test/setup/fail-on-bugs.ts", import.meta.url));
const OWN_STATE = fileURLToPath(new URL("./test/setup/own-state-folder.ts", import.meta.url));
const PROGRAMS = fileURLToPath(new URL("./test/setup/programs.mjs", import.meta.url));
const ENGINE = fileURLToPath(new URL("./test/setup/provide-engine.ts", import.meta.url));
const LABS = fileURLToPath(new URL("./test/setup/provide-labs.ts", import.meta.url));

const common = {
  testTimeout: patienceMs(3 * MINUTE_MS),
  hookTimeout: patienceMs(5 * MINUTE_MS),
  // The files share their worker's modules, which halves the time: a test undoes what it changes.
  isolate: false,
  setupFiles: [FAIL_ON_BUGS, OWN_STATE],
};

const unit = {
  ...common,
  testTimeout: patienceMs(MINUTE_MS),
  expect: { poll: { timeout: patienceMs(30_000), interval: 10 } },
  // One more than there are cores, because some tests wait for timers and child processes.
  maxWorkers: availableParallelism() + 1,
};

/** @param groupOrder projects of one run take turns in this order */
function oneAtATime(name: string, pattern: string, groupOrder: number) {
  return { ...common, name, include: [pattern], maxWorkers: 1, sequence: { groupOrder } };
}

function endToEnd(name: string, folders: string, groupOrder: number) {
  const project = oneAtATime(name, `test/${folders}/**/*.test.ts`, groupOrder);
  return { ...project, globalSetup: [ENGINE, LABS] };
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
          ...unit,
          name: "quick",
          include: QUICK_TESTS,
          exclude: ["**/node_modules/**", SLOW_TESTS],
        },
      },
      { test: { ...unit, name: "main-job", include: [MAIN_JOB] } },
      {
        test: {
          ...unit,
          name: "unit",
          include: ["{manager,worker,node,cli,dashboard,deploy,bench,scripts,test}/**/*.test.ts"],
          exclude: [
            "**/node_modules/**",
            "test/{e2e,release,nightly}/**",
            ...QUICK_TESTS,
            SLOW_TESTS,
            SIMULATION_TESTS,
            CDK_TESTS,
            TIDY,
          ],
          globalSetup: PROGRAMS,
        },
      },
      // Projects with another number of workers cannot run in the turn of the unit tests.
      { test: { ...common, name: "tidy", include: [TIDY], sequence: { groupOrder: 4 } } },
      { test: { ...common, name: "aws-cdk", include: [CDK_TESTS], sequence: { groupOrder: 4 } } },
      { test: oneAtATime("slow", SLOW_TESTS, 5) },
      { test: oneAtATime("seeds", SEED_TESTS, 5) },
      {
        test: {
          ...unit,
          name: "simulations",
          include: [SIMULATION_TESTS],
          exclude: [...QUICK_TESTS, SLOW_TESTS, SEED_TESTS],
          maxWorkers: 1,
          sequence: { groupOrder: 5 },
        },
      },
      { test: endToEnd("e2e", "e2e/{one-host,kernel}", 1) },
      { test: endToEnd("journeys", "e2e/journeys", 2) },
      { test: { ...endToEnd("release", "release", 3), env: { SKEP_TEST_TIER: "release" } } },
      { test: { ...endToEnd("nightly", "nightly", 6), env: { SKEP_TEST_TIER: "release" } } },
    ],
  },
});
