import { expect, test } from "vitest";

import type { TaskStatus } from "../../../shared/model/task.js";
import type { ProbeFailure } from "../../engine/core/probe-failure.js";
import { ReadinessTracker } from "./readiness.js";

const CHECK = {
  probes: [],
  intervalMs: 5_000,
  timeoutMs: 5_000,
  retries: 3,
  deadlineMs: undefined,
};
const RUNNING: TaskStatus = { state: "running", atMs: 0, message: "" };
const FAILURE: ProbeFailure = { reason: "command", detail: "no" };

test("a restarted agent goes on from what it has reported", () => {
  expect(new ReadinessTracker(CHECK, RUNNING).current).toBe("ready");
  const overdue = {
    notReady: { reason: "other-port", isOverdue: true },
    error: "not ready after 60s: no",
  } as const;
  const tracker = new ReadinessTracker(CHECK, { ...RUNNING, ...overdue });
  tracker.failed({ reason: "other-port", detail: "no" }, 0);
  expect(tracker.current).toEqual(overdue);
});

test.each<[string, (count: number) => ProbeFailure | undefined, number]>([
  ["passes one check of three", (count) => (count % 3 === 2 ? undefined : FAILURE), 0],
  ["passes one check of four", (count) => (count % 4 === 3 ? undefined : FAILURE), 60],
  ["always fails alike", () => FAILURE, 1],
  ["prints the time", (count) => ({ ...FAILURE, detail: String(count) }), 10],
])("the reports in ten minutes of a task that %s", (_, resultOf, expected) => {
  const tracker = new ReadinessTracker(CHECK, RUNNING);
  let reports = 0;
  for (let count = 0; count < 120; count++) {
    const [before, failure] = [tracker.current, resultOf(count)];
    if (failure === undefined) tracker.passed();
    else tracker.failed(failure, count * CHECK.intervalMs);
    if (tracker.current !== before) reports++;
  }
  expect(reports).toBe(expected);
});

/** The seconds at which a starting task counts as overdue, if its check fails once a second for these reasons. */
function overdueSeconds(reasons: readonly ProbeFailure["reason"][]): number[] {
  const tracker = new ReadinessTracker(CHECK, { ...RUNNING, state: "starting" });
  return reasons.flatMap((reason, second) => {
    tracker.failed({ reason, detail: reason }, second * 1_000);
    const { current } = tracker;
    return typeof current !== "string" && current.notReady.isOverdue ? [second] : [];
  });
}

test("a failure that alternates with others reaches its limit, and stays overdue for a while", () => {
  const cycle = ["server-error", "no-answer", "not-listening"] as const;
  const seconds = overdueSeconds(Array.from({ length: 32 }, () => cycle).flat());
  expect(seconds.slice(0, 5)).toEqual([90, 91, 92, 93, 94]);
});

test("the time between two short failures of a slow start does not count", () => {
  const setUp = Array<"other-address">(5).fill("other-address");
  const pause = Array<"not-listening">(60).fill("not-listening");
  expect(overdueSeconds([...setUp, ...pause, ...setUp])).toEqual([]);
});

/** The times of the first checks of a task that keeps failing in one way. */
function timesOfChecks(failure: ProbeFailure, count: number): number[] {
  const tracker = new ReadinessTracker(CHECK, { ...RUNNING, state: "starting" });
  const times = [0];
  while (times.length < count) {
    tracker.failed(failure, times.at(-1)!);
    times.push(times.at(-1)! + tracker.delayMs);
  }
  return times;
}

test("a starting program is found soon after it has begun to listen", () => {
  const times = timesOfChecks({ reason: "not-listening", detail: "no" }, 100);
  for (const [index, atMs] of times.slice(0, -1).entries())
    expect(times[index + 1]! - atMs).toBeLessThanOrEqual(Math.min(60 + atMs / 10, 1_000));
});

test("a command, which starts a process, is repeated more rarely", () => {
  expect(timesOfChecks(FAILURE, 8)).toEqual([0, 50, 150, 350, 750, 1_550, 2_550, 3_550]);
});
