/**
 * The network, restart and DNS tests on all kinds of hosts, one project each:
 *
 *     npm run test:release -- engines
 */
import { fileURLToPath } from "node:url";

import { defineConfig } from "vitest/config";

import { HOST_SETS } from "./test/matrix/host-sets.js";
import { patienceMs } from "./test/setup/patience.js";
import { SummaryReporter } from "./test/setup/summary-reporter.js";

const MINUTE_MS = 60_000;

const TESTS = [
  "lab-calm/connections",
  "lab-calm/network-objects",
  "lab-calm/networks",
  "lab-faults/attached",
  "lab-faults/engine-restart",
  "lab-faults/host-routes",
  "lab-faults/names",
].map((name) => `test/e2e/${name}.test.ts`);

const SETUP = ["matrix/provide-hosts.ts", "setup/provide-labs.ts"].map((path) =>
  fileURLToPath(new URL(`./test/${path}`, import.meta.url)),
);

export default defineConfig({
  test: {
    reporters: ["default", new SummaryReporter()],
    retry: 0,
    allowOnly: false,
    projects: Object.keys(HOST_SETS).map((name, groupOrder) => ({
      test: {
        name,
        include: TESTS,
        globalSetup: SETUP,
        setupFiles: "test/setup/fail-on-bugs.ts",
        testTimeout: patienceMs(3 * MINUTE_MS),
        hookTimeout: patienceMs(5 * MINUTE_MS),
        env: { NODE_EXTRA_CA_CERTS: "" },
        isolate: false,
        maxWorkers: 1, // they take turns in the shared laboratories
        sequence: { groupOrder },
      },
    })),
  },
});
