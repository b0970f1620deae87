/**
 * Which tests each tier runs: `npm test`, the gate (`.ci/run`), `npm run test:release` and
 * `npm run test:nightly`. The place of a file decides its tier, by the projects of `vitest.config.ts`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";

import { ROOT } from "./bootstrap.mjs";

/** @typedef {import("./test-runs.mjs").TestRun} TestRun */
/** @typedef {import("./tier-progress.mjs").Run & { readonly subjects: readonly string[] }} TierRun */
/** @typedef {"release" | "nightly"} Tier also the name of its folder in `test/` */

/** Files with this ending have limits that a busy machine misses, so no other run shares it with them. */
const ALONE = ".alone.test.ts";

/**
 * A database on three hosts uses CPU time even while its test waits. These subjects have
 * such databases, so they take turns, from the start of the tier.
 */
export const DATABASE_SUBJECTS = ["trial", "postgres", "shop"];

/**
 * These subjects start before the other ones, the longest first, so that a tier does not end with one long run.
 * @type {Record<Tier, readonly string[]>}
 */
export const LONG_SUBJECTS = {
  release: [
    "networks",
    "set-up",
    "routes",
    "upgrades",
    "boot",
    "standbys",
    "backups",
    "aws",
    "packages",
    "slow",
  ],
  nightly: ["backups", "routes", "mutants", "upgrades", "seeds", "engines"],
};

/**
 * These subjects are one run, so that they share its laboratories and its engine.
 * @type {Record<Tier, readonly string[]>}
 */
export const SHARING_SUBJECTS = {
  release: [
    "clients",
    "cluster",
    "containers",
    "dashboard",
    "networks",
    "recovery",
    "secrets",
    "services",
  ],
  nightly: ["cluster", "containers", "networks", "secrets"],
};

/** The release tier has the soak of seed 1. */
const NIGHTLY_SOAK_SEEDS = [2, 3, 4, 5, 6, 7, 8, 9, 10];

/** Those of `bench/main.ts`, without the two that are a part of another one. */
export const BENCHMARKS = [
  "schedule",
  "converge",
  "deploy",
  "cost",
  "growth",
  "idle",
  "idle-managers",
  "million",
  "million-stacks",
  "move",
  "network",
  "raft",
  "recover",
  "redeploy",
  "release",
  "routes",
  "standby",
  "start",
  "steady",
  "survive",
  "trouble",
  "update",
  "update-newest",
  "writes",
];

/** Two engines in each laboratory: this machine's and the newest. */
const MIXED = { SKEP_TEST_HOSTS: "mixed" };
const RELEASE = { SKEP_TEST_TIER: "release" };

const SOURCE_FOLDERS = ["cli", "deploy", "manager", "node", "scripts", "shared", "test", "worker"];

/** @returns {TestRun[]} the runs of `npm test`, which run at the same time */
export function mainRuns() {
  return [projects(["quick", "main-job"])];
}

/** @returns {TestRun[][]} what the gate adds to `npm test`; the runs of a stage run at the same time */
export function gateStages() {
  return [
    [projects(["unit"])],
    // A database gives up a primary that gets no CPU time, so only one file at a time runs beside the journeys.
    [projects(["journeys"], MIXED), projects(["e2e", "seeds", "simulations"])],
  ];
}

/**
 * @param {Tier} tier
 * @param {readonly string[]} [chosen] subjects; none for all
 * @returns {TierRun[]} in the order in which they start
 */
export function runsOfTier(tier, chosen = []) {
  /** @param {string} subject */
  const isChosen = (subject) => chosen.length === 0 || chosen.includes(subject);
  const folders = readdirSync(join(ROOT, "test", tier)).filter(isChosen);
  const sharing = folders.filter((subject) => SHARING_SUBJECTS[tier].includes(subject));
  const separate = folders.filter((subject) => !sharing.includes(subject));
  const further = tier === "release" ? furtherReleaseRuns() : furtherNightlyRuns();
  const runs = [
    ...runsOfFolders(tier, sharing),
    ...separate.flatMap((subject) => runsOfFolders(tier, [subject])),
    ...further.filter(({ subjects }) => subjects.some(isChosen)),
  ];
  const first = [...DATABASE_SUBJECTS, ...LONG_SUBJECTS[tier]].flatMap((subject) =>
    runs.filter(({ subjects }) => subjects.includes(subject)),
  );
  return [...new Set([...first, ...runs])];
}

/** @returns {TierRun[]} those that are no folder of `test/release/` */
function furtherReleaseRuns() {
  return [soak(1), { subjects: ["slow"], ...projects(["slow"]) }];
}

/** @returns {TierRun[]} those that are no folder of `test/nightly/` */
function furtherNightlyRuns() {
  const emulated = { ...RELEASE, SKEP_TEST_KERNEL: "emulated" };
  const fromOldRelease = { ...RELEASE, SKEP_TEST_UPGRADE_FROM: "df63b63" };
  return [
    ...NIGHTLY_SOAK_SEEDS.map(soak),
    { subjects: ["seeds"], ...projects(["seeds"], RELEASE) },
    { subjects: ["properties"], ...vitest("properties", unitTestsWithFurtherInputs(), RELEASE) },
    { subjects: ["fuzz"], ...script("fuzz") },
    { subjects: ["mutants"], ...script("mutate") },
    { subjects: ["engines"], ...vitest("engines", ["--config=vitest.matrix.config.ts"]) },
    { subjects: ["upgrades"], ...vitest("from 0.2.0", ["set-up/cluster-upgrade"], fromOldRelease) },
    { subjects: ["emulated"], isAlone: true, ...vitest("emulated", ["release/boot/"], emulated) },
    ...[...BENCHMARKS, ...benchmarksOfFeatures()].map((name) => ({
      subjects: ["bench"],
      isAlone: true,
      ...script("bench", name),
    })),
  ];
}

/** @returns {string[]} the names of the files `NAME.bench.ts` */
function benchmarksOfFeatures() {
  return readdirSync(join(ROOT, "bench"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".bench.ts"))
    .map((path) => basename(path, ".bench.ts"));
}

/**
 * A soak judges how long visitors were refused, so it has the machine to itself.
 * @param {number} seed
 * @returns {TierRun}
 */
function soak(seed) {
  return { subjects: ["soak"], isAlone: true, ...script("soak", "--seed", String(seed)) };
}

/**
 * @param {string} name of a script of `package.json`
 * @param {string[]} args
 * @returns {TestRun}
 */
function script(name, ...args) {
  const command = ["npm", "run", name, ...(args.length > 0 ? ["--", ...args] : [])];
  return { name: command.join(" "), command };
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
 * The files are one run, so that they share its laboratories, except for those that run alone.
 * @param {Tier} tier
 * @param {readonly string[]} subjects folders of that tier
 * @returns {TierRun[]}
 */
function runsOfFolders(tier, subjects) {
  const env = { ...MIXED, ...RELEASE };
  const files = subjects.flatMap((subject) => testsBelow(`test/${tier}/${subject}`));
  const together = files.filter((path) => !path.endsWith(ALONE));
  const alone = files
    .filter((path) => path.endsWith(ALONE))
    .map((path) => ({
      subjects: [basename(dirname(path))],
      isAlone: true,
      ...vitest(path, [path], env),
    }));
  // Without a file, vitest would run all.
  if (together.length === 0) return alone;
  const hasDatabase = subjects.some((subject) => DATABASE_SUBJECTS.includes(subject));
  return [{ subjects, hasDatabase, ...vitest(subjects.join(", "), together, env) }, ...alone];
}

function unitTestsWithFurtherInputs() {
  return SOURCE_FOLDERS.flatMap(testsBelow)
    .filter((path) => !/^test\/(release|nightly)\//.test(path) && !path.endsWith(".seeds.test.ts"))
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
