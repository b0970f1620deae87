import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { HOST_SETS } from "../test/matrix/host-sets.js";
import { ROOT } from "./bootstrap.mjs";
import {
  EXTENDED,
  gateRuns,
  HOST_SET_NAMES,
  MAIN_PATHS,
  PARALLEL_SUBJECTS,
  releaseRuns,
} from "./tiers.mjs";

test.each(MAIN_PATHS)("the end-to-end test %s exists", (path) => {
  expect(existsSync(join(ROOT, path))).toBe(true);
});

test("the release tier runs each test that the gate has no time for", () => {
  const wordsOf = (runs: { command: readonly string[] }[]) =>
    runs.flatMap(({ command }) => command);
  const extended = wordsOf(releaseRuns().filter(({ subject }) => subject === "extended"));
  expect(extended.filter((word) => word.endsWith(".test.ts")).toSorted()).toEqual(EXTENDED);
  expect(wordsOf(gateRuns()).filter((word) => EXTENDED.includes(word))).toEqual([]);
});

test("each end-to-end test is in the folder of a project", () => {
  const folders = readdirSync(join(ROOT, "test", "e2e"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => path.split("/")[0]);
  expect(new Set(folders)).toEqual(
    new Set(["kernel", "lab-calm", "lab-faults", "one-host", "process-clusters"]),
  );
});

test("the release tier has each kind of hosts, and each subject that may run in parallel", () => {
  expect(HOST_SET_NAMES).toEqual(Object.keys(HOST_SETS));
  const subjects = releaseRuns().map(({ subject }) => subject);
  expect(subjects).toEqual(expect.arrayContaining(PARALLEL_SUBJECTS));
});

test("the release tier repeats the gate's tests with limits, and no others", () => {
  const limits = releaseRuns().flatMap(({ subject, name }) => (subject === "limits" ? [name] : []));
  expect(limits).toContain("test/e2e/lab-faults/reconnect.test.ts");
  expect(limits).not.toContain("test/e2e/lab-calm/volumes.test.ts");
});
