/**
 * The test projects: `unit` and `seeds` only need Node, `e2e` uses real container engines and
 * hosts, and `e2e-alone` has the end-to-end tests that cannot run in parallel.
 */
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";

import { defineConfig } from "vitest/config";

import { BACKGROUND_TIMEOUT_MS } from "./scripts/background-timeout.mjs";
import { SlowestFirst } from "./test/setup/slowest-first.js";
import { SummaryReporter } from "./test/setup/summary-reporter.js";

const MINUTE_MS = 60_000;

/** Simulations that `npm test` leaves to `npm test -- --all`. */
const MORE_SEEDS = "test/sim/**/*.seeds.test.ts";

/** Part of `npm run check`: they need the AWS CDK, whose packages `npm test` does without. */
const CDK_TESTS = "deploy/aws/cdk/*.test.ts";

/**
 * End-to-end tests with time limits or a high CPU load run one at a time. The others often wait, and
 * share only an engine, in which each finds its own containers by label: several run at a time.
 */
const SEQUENTIAL = [
  "bad-input", // response times below one second
  "debian-package", // a watchdog of three seconds
  "encrypted-networks", // an emulated machine, in which a look at the kernel takes 15 of 30 seconds
  "lab-discovery", // no failed request, while a host has one second to stop routing to a task
  "lab-engine-restart", // recovery within five seconds
  "host-network", // repair within five seconds
  "lab-many-ports", // starts 300 containers
  "lab-reconnect", // recovery within two seconds
  "lab-names", // updates within one second
  "lab-networks", // 24,000 requests at full speed
  "lab-rolling-update", // 400 requests per second without a failure
  "overload", // response times below one second, with 10,000 connections
  "package-start", // starts of skepd within 600 ms
  "quorum", // an error of the command line within six seconds, with five hosts
  "recovery-demo", // requests within one second, and busy loops
  "root-rotation", // no election and no lost session, with six hosts
  "leader-stall", // pauses daemons for less than the failure detection time
  "service-logs-load", // 1,000 lines per second, twice
  "stalls",
].map((name) => `test/e2e/${name}.test.ts`);
const E2E_WORKERS = 3;

const background = { testTimeout: BACKGROUND_TIMEOUT_MS, hookTimeout: BACKGROUND_TIMEOUT_MS };

const provideEngine = fileURLToPath(new URL("./test/setup/provide-engine.ts", import.meta.url));
const e2e = {
  globalSetup: provideEngine,
  testTimeout: 3 * MINUTE_MS,
  hookTimeout: 5 * MINUTE_MS,
  isolate: false, // as the unit tests: each file would load the sources again, for two seconds
};

export default defineConfig({
  test: {
    reporters: ["default", new SummaryReporter()],
    // Node parses this file at each start, which can take longer than the start itself. Only npm needs it.
    env: {
      NODE_EXTRA_CA_CERTS: "",
      SKEP_TEST_EXTRA_CA_CERTS: process.env["NODE_EXTRA_CA_CERTS"] ?? "",
    },
    // No retries: a flaky test has found a bug.
    retry: 0,
    // A forgotten `.only` would disable all other tests.
    allowOnly: false,
    sequence: { sequencer: SlowestFirst },
    projects: [
      {
        test: {
          name: "unit",
          include: [
            "{shared,manager,worker,node,cli,dashboard,deploy,bench,scripts,test}/**/*.test.ts",
          ],
          exclude: ["**/node_modules/**", "test/e2e/**", MORE_SEEDS, CDK_TESTS],
          globalSetup: fileURLToPath(new URL("./test/setup/programs.mjs", import.meta.url)),
          // For property tests and simulations on a machine with two busy cores.
          testTimeout: MINUTE_MS / 2,
          // Uses all cores; vitest leaves one free by default.
          maxWorkers: availableParallelism(),
          // The files share their worker's modules, which halves the time: a test undoes what it changes.
          isolate: false,
          sequence: { groupOrder: 0 },
        },
      },
      { test: { name: "aws-cdk", include: [CDK_TESTS], ...background } },
      {
        test: {
          name: "seeds",
          include: [MORE_SEEDS],
          ...background,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...{ name: "e2e", ...e2e, include: ["test/e2e/**/*.test.ts"], exclude: SEQUENTIAL },
          maxWorkers: E2E_WORKERS,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...{ name: "e2e-alone", ...e2e, include: SEQUENTIAL },
          fileParallelism: false,
          env: { SKEP_TEST_POLLING: "fast" }, // they measure how long a change takes
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
