import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ROOT } from "./bootstrap.mjs";

test("the build compiles each program that `npm run` can start", () => {
  const script = readFileSync(join(ROOT, "scripts/run.mjs"), "utf8");
  const programs = script.match(/(?<=: ")[\w/]+\/main(?=")/g)!;
  expect(programs).toContain("bench/main");
  expect(programs.filter((path) => !existsSync(join(ROOT, "dist", `${path}.js`)))).toEqual([]);
});
