import { expect, test } from "vitest";

import { ONE_OFF_LABEL } from "../../../shared/model/one-off.js";
import type { Assignment } from "./apply-assignments.js";
import { endedTask } from "./ended-task.js";

test.each([
  ["failed", {}, { hasFailed: true, endedAtMs: 1 }],
  ["shutdown", {}, { hasFailed: false, endedAtMs: 1 }],
  ["running", {}, { hasFailed: false, endedAtMs: 2 }],
  ["complete", { [ONE_OFF_LABEL]: "db" }, undefined],
] as const)("a task that was last %s, with the labels %j", (state, Labels, expected) => {
  const assignment = {
    task: {},
    template: { template: { ContainerSpec: { Labels } } },
  } as Assignment;
  expect(endedTask(assignment, { state, atMs: 1, message: "" }, 2)).toEqual(expected);
});
