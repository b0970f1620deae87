import { expect, test } from "vitest";

import type { TaskRole } from "../../../shared/model/task.js";
import { commandEnded, commandTimedOut, refused } from "../../engine/core/probe-failure.js";
import { RoleTracker } from "./role.js";

const RESULTS = {
  yes: undefined,
  no: commandEnded({}, 1, "", String),
  refused: refused(80, []),
  slow: commandTimedOut({}, 1_000),
  silent: { reason: "no-answer", detail: "" },
} as const;

function trackerOf(role?: TaskRole): RoleTracker {
  const check = { probes: [], intervalMs: 500, timeoutMs: 1_000, retries: 3 };
  return new RoleTracker(check, { state: "running", atMs: 0, message: "", ...(role && { role }) });
}

test.each([
  ["no yes", "primary"],
  ["yes no", "standby"],
  ["yes refused", "standby"],
  ["yes slow silent yes silent slow", "primary"],
  ["yes slow silent slow", "unresponsive"],
  ["yes slow slow slow no", "standby"],
  ["no slow slow slow", "standby"],
  ["slow", undefined],
])("the results %s give the role %s", (results, claim) => {
  const tracker = trackerOf();
  for (const name of results.split(" ")) {
    const failure = RESULTS[name as keyof typeof RESULTS];
    if (failure === undefined) tracker.passed();
    else tracker.failed(failure, 0);
  }
  expect(tracker.current?.claim).toBe(claim);
});

test("a restarted agent goes on from the role that it has reported", () => {
  const tracker = trackerOf({ claim: "primary" });
  tracker.failed(RESULTS.slow, 0);
  expect(tracker.current?.claim).toBe("primary");
});

test("a standby whose output keeps changing causes few reports in an hour", () => {
  const tracker = trackerOf();
  const reports = new Set();
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 500) {
    tracker.failed(commandEnded({}, 1, `${nowMs}`, String)!, nowMs);
    reports.add(tracker.current);
  }
  expect(reports.size).toBe(11);
});
