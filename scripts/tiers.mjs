/** Which tests each tier runs: `npm test`, the gate (`.ci/run`) and `npm run test:release`. */
import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";

import { ROOT } from "./bootstrap.mjs";

/** @typedef {import("./test-runs.mjs").TestRun} TestRun */
/** @typedef {TestRun & { readonly subject: string }} ReleaseRun */

/** The end-to-end tests of `npm test`. */
export const MAIN_PATHS = [
  "test/e2e/one-host/processes.test.ts", // services without Docker and root
  "test/e2e/one-host/docker-cli.test.ts", // the official command line on the socket of skepd
  "test/e2e/one-host/docker-lifecycle.test.ts", // a service from its creation to its removal
];

/** The gate has no time for these. The release tier runs them as the gate would. */
export const EXTENDED = [
  "node/lifecycle/join-during-election.slow.test.ts",
  "test/e2e/kernel/host-firewall.test.ts",
  "test/e2e/lab-calm/connections.test.ts",
  "test/e2e/lab-calm/docker-habits.test.ts",
  "test/e2e/lab-calm/network-objects.test.ts",
  "test/e2e/lab-calm/registry.test.ts",
  "test/e2e/lab-calm/shop.test.ts",
  "test/e2e/lab-faults/attached.test.ts",
  "test/e2e/lab-faults/dashboard.test.ts",
  "test/e2e/lab-faults/engine-restart.test.ts",
  "test/e2e/lab-faults/managers.test.ts",
  "test/e2e/lab-faults/names.test.ts",
  "test/e2e/lab-faults/reconnect.test.ts",
  "test/e2e/one-host/engine-change.test.ts",
  "test/e2e/one-host/host-restart.test.ts",
  "test/e2e/one-host/remote-access.test.ts",
  "test/e2e/one-host/repair.test.ts",
  "test/e2e/one-host/rolling-update.test.ts",
  "test/e2e/one-host/secrets.test.ts",
  "test/e2e/process-clusters/address-change.test.ts",
  "test/e2e/process-clusters/addresses.test.ts",
  "test/e2e/process-clusters/autolock.test.ts",
  "test/e2e/process-clusters/automatic-join.test.ts",
  "test/e2e/process-clusters/canaries.test.ts",
  "test/e2e/process-clusters/cluster-up.test.ts",
  "test/e2e/process-clusters/explain.test.ts",
  "test/e2e/process-clusters/force-new-cluster.test.ts",
  "test/e2e/process-clusters/images.test.ts",
  "test/e2e/process-clusters/joining.test.ts",
  "test/e2e/process-clusters/managers-crash.test.ts",
  "test/e2e/process-clusters/mixed-releases.test.ts",
  "test/e2e/process-clusters/removed-node.test.ts",
  "test/e2e/process-clusters/root-rotation.test.ts",
  "test/e2e/process-clusters/schedules.test.ts",
  "test/e2e/process-clusters/unlock-key-kills.test.ts",
  "test/routes/acme.slow.test.ts",
  "test/routes/affinity.slow.test.ts",
  "test/routes/behind-proxy.slow.test.ts",
  "test/sim/cluster/deliberate-bugs.seeds.test.ts",
  "test/sim/releases/releases.seeds.test.ts",
  "test/sim/volumes/volumes.seeds.test.ts",
];

const SLOW = /\.(seeds|slow)\.test\.ts$/;

/** Subjects of the release tier that assert no latency: two of their runs share the machine. */
export const PARALLEL_SUBJECTS = [
  "alerts",
  "aws",
  "disks",
  "engines",
  "extended",
  "lts",
  "mutants",
  "seeds",
  "stacks",
];

/** The projects of `vitest.matrix.config.ts`. */
export const HOST_SET_NAMES = [
  "debian-11",
  "debian-12",
  "debian-13",
  "newest",
  "containerd",
  "ufw",
  "drop",
];

/** The line of Node.js that packages carry, and the newest one with long-term support. */
const LTS_MAJORS = ["24", "26"];

/** Two engines in each laboratory: this machine's and the newest. */
const MIXED = { SKEP_TEST_HOSTS: "mixed" };
const RELEASE = { ...MIXED, SKEP_TEST_TIER: "release" };

const SOURCE_FOLDERS = ["cli", "deploy", "manager", "node", "scripts", "shared", "test", "worker"];

/** @returns {TestRun[]} to run at the same time */
export function mainRuns() {
  return [
    vitest("unit", ["--project=unit"]),
    vitest("main-paths", ["--project=e2e", ...MAIN_PATHS]),
  ];
}

/** @returns {TestRun[]} what the gate adds to `npm test`, to run at the same time */
export function gateRuns() {
  return projectRuns((path) => !MAIN_PATHS.includes(path) && !EXTENDED.includes(path));
}

/**
 * One run for each project of the end-to-end and the slow tests.
 * @param {(path: string) => boolean} isChosen
 * @returns {TestRun[]}
 */
function projectRuns(isChosen) {
  const slow = SOURCE_FOLDERS.flatMap(testsBelow).filter((path) => SLOW.test(path));
  /** @type {(project: string, paths: string[], env?: NodeJS.ProcessEnv) => TestRun} */
  const run = (project, paths, env) =>
    vitest(project, [`--project=${project}`, ...paths.filter(isChosen)], env);
  const withoutLab = testsBelow("test/e2e").filter((path) => !path.includes("/lab-"));
  return [
    run("lab-calm", testsBelow("test/e2e/lab-calm"), MIXED),
    run("lab-faults", testsBelow("test/e2e/lab-faults"), MIXED),
    run("e2e", withoutLab),
    run("slow", slow),
  ];
}

/** @returns {ReleaseRun[]} small enough that little is lost when one is interrupted */
export function releaseRuns() {
  /** @type {(subject: string, path: string) => ReleaseRun} */
  const ofFile = (subject, path) => ({ subject, ...vitest(path, [path], RELEASE) });
  const others = SOURCE_FOLDERS.flatMap(testsBelow).filter((path) => !isReleaseOnly(path));
  const seeds = others.filter((path) => path.endsWith(".seeds.test.ts"));
  const limits = others.filter((path) => !seeds.includes(path) && dependsOnTier(path));
  const matrix = ["--config=vitest.matrix.config.ts"];
  return [
    ...projectRuns((path) => EXTENDED.includes(path)).map((run) => ({
      subject: "extended",
      ...run,
    })),
    ...testsBelow("test/release").map((path) => ofFile(path.split("/")[2] ?? "", path)),
    ...limits.map((path) => ofFile("limits", path)),
    ...LTS_MAJORS.flatMap(ltsRuns),
    ...HOST_SET_NAMES.map((set) => ({
      subject: "engines",
      ...vitest(`hosts ${set}`, [...matrix, `--project=${set}`]),
    })),
    ...seeds.map((path) => ofFile("seeds", path)),
    { subject: "mutants", name: "mutants", command: ["npm", "run", "mutate", "--", "--write"] },
  ];
}

/**
 * The tests of `npm test` and those of clusters of processes, on another Node.js.
 * @param {string} major
 * @returns {ReleaseRun[]}
 */
function ltsRuns(major) {
  const clusters = vitest("process-clusters", ["--project=e2e", "test/e2e/process-clusters/"]);
  return [...mainRuns(), clusters].map(({ command: [, ...args], name }) => ({
    subject: "lts",
    name: `${name} on Node.js ${major}`,
    command: [process.execPath, join(ROOT, "test", "setup", "lts-node.mjs"), major, ...args],
  }));
}

/**
 * @param {string} name
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} [env]
 * @returns {TestRun}
 */
export function vitest(name, args, env = {}) {
  const program = join(ROOT, "node_modules", "vitest", "vitest.mjs");
  return { name, command: [process.execPath, program, "run", ...args], env };
}

/** @param {string} path */
function isReleaseOnly(path) {
  return path.startsWith("test/release/");
}

/** @param {string} path of a test file */
function dependsOnTier(path) {
  return /^import .*\/tier\.js";$/m.test(readFileSync(join(ROOT, path), "utf8"));
}

/**
 * @param {string} folder
 * @returns {string[]}
 */
function testsBelow(folder) {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => name !== "node_modules")
    .flatMap((entry) => {
      const path = join(folder, entry.name).replaceAll(sep, "/");
      if (entry.isDirectory()) return testsBelow(path);
      return path.endsWith(".test.ts") ? [path] : [];
    })
    .sort();
}
