/**
 * Which tests each tier runs: `npm test`, the gate (`.ci/run`) and `npm run test:release`. The place
 * of a file decides its tier, by the projects of `vitest.config.ts`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";

import { ROOT } from "./bootstrap.mjs";

/** @typedef {import("./test-runs.mjs").TestRun} TestRun */
/** @typedef {import("./release-progress.mjs").Run & { readonly subject: string }} ReleaseRun */

/** These files have limits that a busy machine misses, so no other run shares it with them. */
export const ALONE = [
  "test/release/demos/demo.test.ts",
  "test/release/drill/large-cluster.test.ts",
  "test/release/networks/encrypted-networks.test.ts",
  "test/release/networks/host-network.test.ts",
  "test/release/overload/large-input.test.ts",
  "test/release/routes/reloads.test.ts",
  "test/release/services/autoscaling.test.ts",
  "test/release/set-up/latency.test.ts",
];

/**
 * A database on three hosts uses CPU time even while its test waits. These subjects have
 * such databases, so they take turns, from the start of the tier.
 */
export const DATABASE_SUBJECTS = ["postgres", "shop"];

/** These subjects start before the other ones, so that the tier does not end with one long run. */
export const LONG_SUBJECTS = [
  "routes",
  "backups",
  "upgrades",
  "set-up",
  "mutants",
  "networks",
  "seeds",
  "engines",
];

/** The oldest Node.js that `package.json` allows. */
const OLDEST_NODE = "20.19";
/** The line of Node.js that packages carry. */
const PACKAGED_NODE = "24";
/** The newest line of Node.js with long-term support. */
const NEWEST_NODE = "26";

/** Two engines in each laboratory: this machine's and the newest. */
const MIXED = { SKEP_TEST_HOSTS: "mixed" };
/** Without micromamba, the tests run on this Node.js instead of being skipped. */
const ANY_NODE = { SKEP_TEST_ANY_NODE: "true" };
const RELEASE = { SKEP_TEST_TIER: "release" };

const SOURCE_FOLDERS = ["cli", "deploy", "manager", "node", "scripts", "shared", "test", "worker"];

/** @returns {TestRun[]} the runs of `npm test`, which run at the same time */
export function mainRuns() {
  return [projects(["quick", "main-job"])];
}

/** @returns {TestRun[][]} what the gate adds to `npm test`; the runs of a stage run at the same time */
export function gateStages() {
  return [
    [{ ...onNode(PACKAGED_NODE, projects(["unit"])), env: ANY_NODE }],
    // A database gives up a primary that gets no CPU time, so only one file at a time runs beside the journeys.
    [projects(["journeys"], MIXED), projects(["e2e", "seeds", "simulations"])],
  ];
}

/** @returns {ReleaseRun[]} in the order in which they start */
export function releaseRuns() {
  const runs = [
    ...readdirSync(join(ROOT, "test", "release")).flatMap(runsOfFolder),
    { subject: "slow", ...projects(["slow"]) },
    { subject: "seeds", ...projects(["seeds"], RELEASE) },
    { subject: "properties", ...vitest("properties", unitTestsWithFurtherInputs(), RELEASE) },
    { subject: "engines", ...vitest("engines", ["--config=vitest.matrix.config.ts"]) },
    { subject: "mutants", name: "npm run mutate", command: ["npm", "run", "mutate"] },
    { subject: "lts", ...onNode(OLDEST_NODE, projects(["quick", "main-job", "unit"])) },
    { subject: "lts", ...onNode(PACKAGED_NODE, projects(["quick", "main-job", "e2e"])) },
    {
      subject: "lts",
      ...onNode(NEWEST_NODE, projects(["quick", "main-job", "unit", "simulations"])),
    },
  ];
  const first = [...DATABASE_SUBJECTS, ...LONG_SUBJECTS];
  return [
    ...first.flatMap((name) => runs.filter(({ subject }) => subject === name)),
    ...runs.filter(({ subject }) => !first.includes(subject)),
  ];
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

/**
 * @param {readonly string[]} names
 * @param {NodeJS.ProcessEnv} [env]
 */
function projects(names, env) {
  const flags = names.map((name) => `--project=${name}`);
  return vitest(names.join(", "), flags, env);
}

/**
 * The files of a subject are one run, so that they share its laboratories.
 * @param {string} subject a folder of `test/release/`
 * @returns {ReleaseRun[]}
 */
function runsOfFolder(subject) {
  const env = { ...MIXED, ...RELEASE };
  const files = testsBelow(`test/release/${subject}`);
  const together = files.filter((path) => !ALONE.includes(path));
  const alone = files.filter((path) => ALONE.includes(path));
  const hasDatabase = DATABASE_SUBJECTS.includes(subject);
  return [
    { subject, hasDatabase, ...vitest(subject, together, env) },
    ...alone.map((path) => ({ subject, isAlone: true, ...vitest(path, [path], env) })),
  ];
}

/**
 * @param {string} major
 * @param {TestRun} run of a program of Node.js
 * @returns {TestRun}
 */
function onNode(major, { command: [, ...args] }) {
  const launcher = join(ROOT, "test", "setup", "lts-node.mjs");
  return { name: `Node.js ${major}`, command: [process.execPath, launcher, major, ...args] };
}

function unitTestsWithFurtherInputs() {
  return SOURCE_FOLDERS.flatMap(testsBelow)
    .filter((path) => !path.startsWith("test/release/") && !path.endsWith(".seeds.test.ts"))
    .filter((path) => /^import .*\/tier\.js";$/m.test(readFileSync(join(ROOT, path), "utf8")));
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
