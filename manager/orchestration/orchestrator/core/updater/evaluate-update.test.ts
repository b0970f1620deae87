/** Decisions on an update, from the progress of its slots and its settings. */
import { describe, expect, test } from "vitest";

import type { UpdateState } from "../../../../../shared/docker-api/service-spec.js";
import type { Service, UpdateProgress } from "../../../../../shared/model/service.js";
import { sampleService, sampleTask } from "../../../../../test/samples/objects.js";
import { evaluateUpdate, progressAfter } from "./evaluate-update.js";
import type { SlotProgress } from "./slot-progress.js";
import type { UpdateSettings } from "./update-settings.js";

const RULES: UpdateSettings = {
  parallelism: 1,
  delayMs: 0,
  monitorMs: 5_000,
  maxFailureRatio: 0,
  failureAction: "pause",
  order: "stop-first",
  isDefaultOrder: false,
  startsTogether: false,
};

const outdated: SlotProgress = { kind: "outdated" };
const untouched: SlotProgress = { kind: "untouched" };
const starting: SlotProgress = { kind: "starting" };
const runs = (agoMs: number): SlotProgress => ({
  kind: "settled",
  task: sampleTask(),
  agoMs,
  failed: false,
});
const failed: SlotProgress = {
  kind: "settled",
  task: sampleTask({ id: "failing", state: "failed" }),
  agoMs: 1_000,
  failed: true,
};

function serviceIn(state?: UpdateState): Service {
  const { service } = sampleService();
  const previous = { frame: service.frame, revision: 1 };
  if (state === undefined) return { ...service, previous };
  return { ...service, previous, update: { state, message: "", startedAtMs: 7 } };
}

const verdict = (
  state: UpdateState | undefined,
  progress: readonly SlotProgress[],
  rules: Partial<UpdateSettings> = {},
  obstacle?: string,
) => evaluateUpdate(serviceIn(state), progress, { ...RULES, ...rules }, () => obstacle);

const reason = "due to failure or early termination of task failing";

describe("an update", () => {
  test.each<[string, ReturnType<typeof verdict>, object]>([
    ["begins with the first outdated slot", verdict(undefined, [outdated]), { kind: "start" }],
    ["is none where nothing is outdated", verdict(undefined, [untouched]), { kind: "none" }],
    ["may follow another", verdict("completed", [outdated]), { kind: "start" }],
    ["rests when it is paused", verdict("paused", [outdated]), { kind: "none" }],
    ["… as a rollback does", verdict("rollback_paused", [outdated]), { kind: "none" }],
    ["goes on while slots are outdated", verdict("updating", [outdated]), { kind: "continue" }],
    ["… or about to run", verdict("updating", [runs(9e9), starting]), { kind: "continue" }],
    [
      "monitors the last task for the full period",
      verdict("updating", [runs(9_000), runs(1_000), untouched]),
      { kind: "continue", wakeInMs: 4_000 },
    ],
    ["is over then", verdict("updating", [runs(5_000), untouched]), { kind: "complete" }],
    ["is over where nothing was to do", verdict("rollback_started", []), { kind: "complete" }],
  ])("%s", (_, made, expected) => {
    expect(made).toEqual(expected);
  });
});

describe("a failure", () => {
  test.each<[string, ReturnType<typeof verdict>, object]>([
    [
      "pauses",
      verdict("updating", [failed, outdated]),
      { kind: "pause", message: `update paused ${reason}` },
    ],
    [
      "rolls back",
      verdict("updating", [failed, outdated], { failureAction: "rollback" }),
      { kind: "roll-back", message: `update rolled back ${reason}` },
    ],
    [
      "pauses if the previous spec cannot be restored",
      verdict("updating", [failed], { failureAction: "rollback" }, "secret not found: key"),
      {
        kind: "pause",
        message: `update paused ${reason}; it cannot be rolled back: secret not found: key`,
      },
    ],
    [
      "never rolls back a rollback",
      verdict("rollback_started", [failed], { failureAction: "rollback" }),
      { kind: "pause", message: `rollback paused ${reason}` },
    ],
    [
      "pauses a rollback",
      verdict("rollback_started", [failed]),
      { kind: "pause", message: `update paused ${reason}` },
    ],
    [
      "is ignored with `continue`",
      verdict("updating", [failed, outdated], { failureAction: "continue" }),
      { kind: "continue" },
    ],
    [
      "is allowed up to the ratio",
      verdict("updating", [failed, outdated, outdated, starting], { maxFailureRatio: 0.25 }),
      { kind: "continue" },
    ],
    [
      "and slots that the update does not affect do not count for the ratio",
      verdict("updating", [failed, outdated, untouched, untouched], { maxFailureRatio: 0.25 }),
      { kind: "pause", message: `update paused ${reason}` },
    ],
    [
      "counts also when it comes last",
      verdict("updating", [runs(9_000), failed]),
      { kind: "pause", message: `update paused ${reason}` },
    ],
  ])("%s", (_, made, expected) => {
    expect(made).toEqual(expected);
  });

  test("pauses without a previous spec", () => {
    const { service } = sampleService();
    const update = { state: "updating", message: "", startedAtMs: 7 } as const;
    const rules = { ...RULES, failureAction: "rollback" } as const;
    const decision = evaluateUpdate({ ...service, update }, [failed], rules, () => undefined);
    expect(decision.kind).toBe("pause");
  });
});

describe("the update status", () => {
  const updating: UpdateProgress = { state: "updating", message: "", startedAtMs: 7 };
  const rollback: UpdateProgress = { state: "rollback_started", message: "", startedAtMs: 7 };
  test.each([
    ["begin", { kind: "start" }, undefined, "updating", "update in progress", 50, undefined],
    ["complete", { kind: "complete" }, updating, "completed", "update completed", 7, 50],
    [
      "a rollback's end",
      { kind: "complete" },
      rollback,
      "rollback_completed",
      "rollback completed",
      7,
      50,
    ],
    ["pause", { kind: "pause", message: "m" }, updating, "paused", "m", 7, undefined],
    ["its pause", { kind: "pause", message: "m" }, rollback, "rollback_paused", "m", 7, undefined],
    [
      "roll back",
      { kind: "roll-back", message: "m" },
      updating,
      "rollback_started",
      "m",
      7,
      undefined,
    ],
  ] as const)("%s", (_, made, update, state, message, startedAtMs, completedAtMs) => {
    expect(progressAfter(made, update, 50)).toEqual({
      state,
      ...(made.kind === "roll-back" && { cause: "failed-tasks" }),
      message,
      startedAtMs,
      ...(completedAtMs === undefined ? {} : { completedAtMs }),
    });
  });
});
