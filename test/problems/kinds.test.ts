import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { CORE_KINDS } from "../../manager/monitoring/problems/core/finding.js";
import { FEATURES } from "../../node/features.js";

test("the reference has one row for each kind of problem that the core or a feature declares", () => {
  const page = readFileSync(new URL("../../docs/reference/problems.md", import.meta.url), "utf8");
  const rows = [...page.matchAll(/^\| `(\w+\.\w+)` /gm)].map(([, kind]) => kind!);
  const rules = FEATURES.flatMap(({ problems = [] }) => problems);
  const declared = new Set([...CORE_KINDS, ...rules.flatMap(({ kinds }) => kinds)]);
  expect(rows.toSorted()).toEqual([...declared].toSorted());
});
