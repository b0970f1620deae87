import { expect, test } from "vitest";

import { lostState } from "./cluster-state.js";

const HOST = { startedNodeIds: [], runsTasks: true, isRestored: false };

const task = (State: string) => ({ tasks: [{ ID: "t", Status: { State } }] });
const secret = (Labels: Record<string, string>) => ({ secrets: [{ ID: "s", Spec: { Labels } }] });

test.each([
  ["a missing object", secret({}), { secrets: [] }, ["secrets s is gone"]],
  ["a missing value", secret({ a: "1" }), secret({}), [expect.stringContaining("Spec.Labels.a")]],
  ["an added value", secret({}), secret({ a: "1" }), []],
  ["a running task that has ended", task("running"), task("failed"), []],
  ["an ended task that runs", task("failed"), task("running"), [expect.stringContaining("State")]],
])("%s", (_name, before, now, lost) => {
  expect(lostState(before, now, HOST)).toEqual(lost);
});
