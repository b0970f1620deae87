import { expect, test } from "vitest";

import { LANES, planStorm, withStarts } from "./plan.js";
import type { StepKind } from "./step.js";
import { STEP_KINDS } from "./steps.js";

const STORM_MS = 7 * 60_000;

const shown = (seed: number, stormMs: number) =>
  planStorm(seed, stormMs, STEP_KINDS).map(({ atMs, number, title }) => [number, atMs, title]);

test("a seed gives the same steps again, also at the start of a longer storm", () => {
  const steps = shown(1, STORM_MS);
  expect(shown(1, 2 * STORM_MS).slice(0, steps.length)).toEqual(steps);
  expect(shown(2, STORM_MS)).not.toEqual(steps);
});

test("a replay has only the steps that began, at the times at which they did", () => {
  const steps = withStarts(planStorm(1, STORM_MS, STEP_KINDS), { 1: 0, 3: 61_500 });
  expect(steps).toMatchObject([
    { number: 1, atMs: 0 },
    { number: 3, atMs: 61_500 },
  ]);
});

test("the seeds from 1 to 10 have each kind of step at least three times", () => {
  const counts = new Map(LANES.flatMap((lane) => STEP_KINDS[lane]).map((kind) => [kind, 0]));
  const counted = (kinds: readonly StepKind[]) =>
    kinds.map((kind): StepKind => (choices) => {
      counts.set(kind, counts.get(kind)! + 1);
      return kind(choices);
    });
  const kinds = { fault: counted(STEP_KINDS.fault), operator: counted(STEP_KINDS.operator) };
  for (let seed = 1; seed <= 10; seed++) planStorm(seed, STORM_MS, kinds);
  expect(Math.min(...counts.values())).toBeGreaterThanOrEqual(3);
});

test.each([
  /^the link of the host of the (notes|standby) is cut/,
  /^the host of the notes loses its power/,
  /^skepd on the host of the notes is paused/,
  /^deploy version \d+ of notes/,
  /^deploy version \d+-spoiled-data of notes/,
  /^drain the host of the notes/,
  /^drain the host of the standby/,
  /^back up notes_data/,
  /^restore notes_data/,
  /^roll notes back/,
])("the seeds from 1 to 10 have a step %s", (title) => {
  const steps = Array.from({ length: 10 }, (_, index) =>
    planStorm(index + 1, STORM_MS, STEP_KINDS),
  );
  expect(steps.flat().filter((step) => title.test(step.title))).not.toEqual([]);
});
