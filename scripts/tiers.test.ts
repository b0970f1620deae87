import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { expect, test } from "vitest";
import { parse } from "yaml";

import { ROOT } from "./bootstrap.mjs";
import { shardOf } from "./tier-progress.mjs";
import {
  BENCHMARKS,
  DATABASE_SUBJECTS,
  gateStages,
  LONG_SUBJECTS,
  mainRuns,
  runsOfTier,
  SHARING_SUBJECTS,
} from "./tiers.mjs";

/** `npm run check` runs these. */
const CHECKS = ["--project=tidy", "--project=aws-cdk"];

const TIERS = ["release", "nightly"] as const;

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
  const slow = runsOfTier("release", ["slow"]);
  const flags = [...CHECKS, ...wordsOf([...mainRuns(), ...gateStages().flat(), ...slow])];
  const inProjects = listed
    .filter(({ projectName }) => flags.includes(`--project=${projectName}`))
    .map(({ file }) => relative(ROOT, file));
  const inFolders = TIERS.flatMap((tier) =>
    wordsOf(runsOfTier(tier)).filter((word) => word.startsWith(`test/${tier}/`)),
  );
  const all = ["ls-files", "--cached", "--others", "--exclude-standard", "*.test.ts"];
  const files = execFileSync("git", all, options).trim().split("\n");
  expect([...inProjects, ...inFolders].toSorted()).toEqual(files.toSorted());
});

test("the nightly tier gives unit tests further inputs, and repeats no end-to-end test for that", () => {
  const files = wordsOf(runsOfTier("nightly", ["properties"]));
  expect(files).toContain("test/scenarios/convergence.test.ts");
  expect(files.filter((path) => /^test\/(e2e|release|nightly)\//.test(path))).toEqual([]);
});

test("a file whose name says so runs alone", () => {
  const runs = runsOfTier("nightly", ["demos"]).filter(({ isAlone }) => isAlone);
  expect(runs.map(({ name }) => name)).toEqual(["test/nightly/demos/demo.alone.test.ts"]);
});

test("the subjects that are listed exist", () => {
  const runs = TIERS.flatMap((tier) => runsOfTier(tier));
  expect(runs.flatMap(({ subjects }) => subjects)).toEqual(
    expect.arrayContaining(DATABASE_SUBJECTS),
  );
  for (const tier of TIERS) {
    const listed = [...LONG_SUBJECTS[tier], ...SHARING_SUBJECTS[tier]];
    expect(runsOfTier(tier).flatMap(({ subjects }) => subjects)).toEqual(
      expect.arrayContaining(listed),
    );
  }
});

test("subjects that share laboratories are one run, which has only the chosen ones", () => {
  const runs = runsOfTier("release", ["dashboard", "clients"]);
  expect(runs.map(({ name }) => name)).toEqual(["clients, dashboard"]);
  const folders = wordsOf(runs).flatMap((word) => /^test\/release\/(\w+)/.exec(word)?.[1] ?? []);
  expect(new Set(folders)).toEqual(new Set(["clients", "dashboard"]));
});

test("the nightly tier has each benchmark", () => {
  const program = readFileSync(join(ROOT, "bench", "main.ts"), "utf8");
  const table = /^const BENCHES\b.*?^};/ms.exec(program)![0];
  const names = table.match(/(?<=^ {2}"?)[a-z-]+(?="?: )/gm)!;
  expect([...BENCHMARKS, "recover-short", "routes-throughput"].toSorted()).toEqual(
    names.toSorted(),
  );
});

test("the shards of the nightly workflow have each run once", () => {
  const workflow = readFileSync(join(ROOT, ".github", "workflows", "nightly.yml"), "utf8");
  type Workflow = { jobs: { nightly: { strategy: { matrix: { shard: string[] } } } } };
  const { shard: shards } = (parse(workflow) as Workflow).jobs.nightly.strategy.matrix;
  const names = runsOfTier("nightly").map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(shards.flatMap((shard) => shardOf(names, shard)).toSorted()).toEqual(names.toSorted());
});
