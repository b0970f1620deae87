// Keeps pictures in step with the pages from which they have their content.
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

const read = (path: string): string =>
  readFileSync(new URL(`../docs/${path}`, import.meta.url), "utf8");

test("the timeline of a failover has only figures of the benchmarks", () => {
  const figures = read("images/failover-timeline.svg").match(/(?<=>)\d+\.\d+ s(?=<)/g);
  const cells = read("reference/benchmarks.md")
    .split("|")
    .map((cell) => cell.trim());
  expect(figures?.filter((figure) => !cells.includes(figure))).toEqual([]);
});
