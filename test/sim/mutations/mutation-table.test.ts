import { expect, test } from "vitest";

import type { Detection, Mutant } from "./mutant.js";
import { seedOnPage, tableOf, verdictOf } from "./mutation-table.js";

function mutant(name: string, caughtBy: Mutant["caughtBy"] = "simulation"): Mutant {
  return { name, file: "a.ts", find: "", replace: "", caughtBy };
}

function bySeed(tier: Detection["tier"], seed: number): Detection {
  return { tier, violation: { seed, property: "logs agree" }, detail: "differs in each run" };
}

test("the page names the tier of each mutant, and keeps the rows of those that were not run", () => {
  const [late, direct, missed] = [mutant("a bug too"), mutant("b", "a.test.ts"), mutant("a bug")];
  const mutants = [late, direct, missed];
  const page = tableOf(
    mutants,
    new Map<Mutant, Detection | undefined>([
      [late, bySeed("nightly", 70)],
      [direct, { tier: "gate", detail: "differs in each run" }],
      [missed, undefined],
    ]),
    "",
  );
  expect(page.trimEnd().split("\n").slice(-3)).toEqual([
    "| a bug too | `a.ts` | nightly | simulation, seed 70 | logs agree |",
    "| b | `a.ts` | gate | `a.test.ts` |  |",
    "| a bug | `a.ts` | not detected | | |",
  ]);
  expect(mutants.map(({ name }) => seedOnPage(page, name))).toEqual([70, undefined, undefined]);
  expect(tableOf(mutants, new Map(), page)).toBe(page);
});

test.each([
  { gate: 17, nightly: 3, missed: 0, percent: 85, failures: [] },
  { gate: 16, nightly: 3, missed: 0, percent: 84, failures: [/at least 85 %/] },
  { gate: 19, nightly: 0, missed: 1, percent: 95, failures: [/not detected: 19/] },
])("the verdict on $gate in the gate, $nightly in nightly and $missed missed", (expected) => {
  const detections = [
    ...Array.from({ length: expected.gate }, () => bySeed("gate", 1)),
    ...Array.from({ length: expected.nightly }, () => bySeed("nightly", 70)),
    ...Array.from({ length: expected.missed }, () => undefined),
  ];
  const outcomes = new Map(detections.map((detection, i) => [mutant(String(i)), detection]));
  const { summary, failures } = verdictOf([...outcomes.keys()], outcomes);
  expect(summary).toContain(`(${expected.percent} %) by the gate alone`);
  expect(failures).toEqual(expected.failures.map((text): unknown => expect.stringMatching(text)));
});
