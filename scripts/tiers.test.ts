import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { expect, test } from "vitest";
import { parse } from "yaml";

import { ROOT } from "./bootstrap.mjs";
import { shardOf } from "./release-progress.mjs";
import {
  ALONE,
  DATABASE_SUBJECTS,
  gateStages,
  LONG_SUBJECTS,
  mainRuns,
  releaseRuns,
} from "./tiers.mjs";

/** `npm run check` runs these. */
const CHECKS = ["--project=tidy", "--project=aws-cdk"];

function wordsOf(runs: readonly { command: readonly string[] }[]): string[] {
  return runs.flatMap(({ command }) => command);
}

test("each test file is in exactly one tier", () => {
  const list = ["node_modules/vitest/vitest.mjs", "list", "--filesOnly", "--json"];
  const options = { cwd: ROOT, encoding: "utf8" } as const;
  const listed = JSON.parse(execFileSync(process.execPath, list, options)) as {
    file: string;
    projectName: string;
  }[];
  const slow = releaseRuns().filter(({ subject }) => subject === "slow");
  const flags = [...CHECKS, ...wordsOf([...mainRuns(), ...gateStages().flat(), ...slow])];
  const inProjects = listed
    .filter(({ projectName }) => flags.includes(`--project=${projectName}`))
    .map(({ file }) => relative(ROOT, file));
  const inRelease = wordsOf(releaseRuns()).filter((word) => word.startsWith("test/release/"));
  const all = ["ls-files", "--cached", "--others", "--exclude-standard", "*.test.ts"];
  const files = execFileSync("git", all, options).trim().split("\n");
  expect([...inProjects, ...inRelease].toSorted()).toEqual(files.toSorted());
});

test("the release tier gives unit tests further inputs, and repeats no end-to-end test for that", () => {
  const files = wordsOf(releaseRuns().filter(({ subject }) => subject === "properties"));
  expect(files).toContain("test/scenarios/convergence.test.ts");
  expect(files.filter((path) => path.startsWith("test/e2e/"))).toEqual([]);
});

test("the unit tests run on the packages' Node.js in the gate, and on the oldest before a release", () => {
  const nodesOfUnitTests = (runs: readonly { name: string; command: readonly string[] }[]) =>
    runs.filter(({ command }) => command.includes("--project=unit")).map(({ name }) => name);
  const runtime = readFileSync(join(ROOT, "cli/cluster/package/node-runtime.ts"), "utf8");
  const packaged = `Node.js ${/NODE_RELEASE = "v(\d+)/.exec(runtime)![1]!}`;
  expect(nodesOfUnitTests(gateStages().flat())).toEqual([packaged]);
  const manifest = readFileSync(join(ROOT, "package.json"), "utf8");
  const { engines } = JSON.parse(manifest) as { engines: { node: string } };
  expect(nodesOfUnitTests(releaseRuns())).toContain(engines.node.replace(">=", "Node.js "));
});

test("the files that run alone, and the subjects that are listed, exist", () => {
  const runs = releaseRuns();
  const alone = runs.filter(({ isAlone }) => isAlone).map(({ name }) => name);
  expect(alone.toSorted()).toEqual(ALONE);
  const listed = [...LONG_SUBJECTS, ...DATABASE_SUBJECTS];
  expect(runs.map(({ subject }) => subject)).toEqual(expect.arrayContaining(listed));
});

test("the shards of the nightly workflow have each run once", () => {
  const workflow = readFileSync(join(ROOT, ".github", "workflows", "nightly.yml"), "utf8");
  type Workflow = { jobs: { release: { strategy: { matrix: { shard: string[] } } } } };
  const { shard: shards } = (parse(workflow) as Workflow).jobs.release.strategy.matrix;
  const names = releaseRuns().map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(shards.flatMap((shard) => shardOf(names, shard)).toSorted()).toEqual(names.toSorted());
});
