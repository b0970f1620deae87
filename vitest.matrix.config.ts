/**
 * The network, restart and DNS tests on other kinds of hosts, one project each, with the gate's counts:
 *
 *     npm run test:nightly -- engines
 */
import { fileURLToPath } from "node:url";

import { defineConfig } from "vitest/config";

import type { HostSet } from "./test/matrix/host-sets.js";
import { patienceMs } from "./test/setup/patience.js";
import { SummaryReporter } from "./test/setup/summary-reporter.js";

const MINUTE_MS = 60_000;

/**
 * Each kind of hosts runs the tests of what it does differently, and all run those of traffic. All these
 * files use the laboratory for faults, so that each kind needs only one.
 */
const TESTS: Readonly<Record<HostSet, readonly string[]>> = {
  "debian-11": ["networks/networks", "networks/connections", "networks/names"],
  "debian-12": ["networks/networks"],
  "debian-13": ["networks/networks"],
  newest: ["networks/networks", "networks/network-objects"],
  containerd: ["networks/networks", "containers/engine-restart"],
  ufw: ["networks/networks", "networks/connections", "networks/host-routes"],
  drop: ["networks/networks", "networks/host-routes"],
};

const SETUP = ["matrix/provide-hosts.ts", "setup/provide-labs.ts"].map((path) =>
  fileURLToPath(new URL(`./test/${path}`, import.meta.url)),
);

export default defineConfig({
  test: {
    reporters: ["default", new SummaryReporter()],
    retry: 0,
    allowOnly: false,
    projects: Object.entries(TESTS).map(([name, files], groupOrder) => ({
      test: {
        name,
        include: files.map((file) => `test/{release,nightly}/${file}.test.ts`),
        globalSetup: SETUP,
        setupFiles: "test/setup/fail-on-bugs.ts",
        testTimeout: patienceMs(3 * MINUTE_MS),
        hookTimeout: patienceMs(5 * MINUTE_MS),
        env: { NODE_EXTRA_CA_CERTS: "" },
        isolate: false,
        maxWorkers: 1, // they take turns in the shared laboratory
        sequence: { groupOrder },
      },
    })),
  },
});
