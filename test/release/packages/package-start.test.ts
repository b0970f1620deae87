// How soon `skepd` of the npm package answers.
import { execFileSync } from "node:child_process";

import { expect, test } from "vitest";

import { NpmPackage, startSkepd } from "../../e2e/npm-package.js";

/** From the start of `skepd` to its first answer; on a slow machine six times what Node alone needs. */
const START_MS_MAX = 600;
const START_RATIO_MAX = 6;
const STARTS = 5;

test(`skepd answers within ${START_MS_MAX} ms`, async () => {
  using npmPackage = new NpmPackage();
  const programs = npmPackage.installLocally("for-start");
  const [starts, runtime]: [number[], number[]] = [[], []];
  for (let n = 0; n < STARTS; n++) {
    await using skepd = await startSkepd(programs);
    starts.push(skepd.startMs);
    const startedMs = performance.now();
    execFileSync(process.execPath, ["--eval", "0"]);
    runtime.push(performance.now() - startedMs);
  }
  const limitMs = Math.max(START_MS_MAX, START_RATIO_MAX * Math.min(...runtime));
  expect(Math.min(...starts)).toBeLessThan(limitMs);
});
