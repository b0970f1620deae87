import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import {
  OBSERVED_STATES,
  observedRank,
  type ObservedState,
} from "../../../shared/model/task-state.js";
import { sampleTask } from "../../../test/samples/objects.js";
import { classifyReport, PendingReports, type ReportedStatus } from "./reported-status.js";

function report(
  state: ObservedState,
  of: { node?: string; task?: string; message?: string } = {},
): ReportedStatus {
  const { node = "n1", task = "t1", message = "" } = of;
  return { nodeId: node as NodeId, taskId: task as TaskId, status: { state, atMs: 0, message } };
}

describe("classifying a report", () => {
  test.each([
    ["a step forward", "running", "starting", "store"],
    ["several at once", "running", "assigned", "store"],
    ["the same state with a new message", "running", "running", "store"],
    ["a terminal state", "failed", "running", "store"],
    ["a step back", "starting", "running", "stale"],
    ["a second terminal state", "failed", "complete", "stale"],
    ["the same terminal state again", "failed", "failed", "stale"],
    ["a state that only the scheduler sets", "assigned", "assigned", "foreign"],
    ["a state that only the orchestrator sets", "orphaned", "running", "foreign"],
  ] as const)("%s", (_case, reported, known, verdict) => {
    const task = sampleTask({ id: "t1", node: "n1", state: known });
    expect(classifyReport(report(reported), task)).toBe(verdict);
  });

  test("rejects reports of another node's task and ignores those of a removed one", () => {
    const task = sampleTask({ id: "t1", node: "n2" });
    expect(classifyReport(report("failed"), task)).toBe("foreign");
    expect(classifyReport(report("failed"), sampleTask({ id: "t1" }))).toBe("foreign");
    expect(classifyReport(report("failed"), undefined)).toBe("stale");
  });
});

describe("pending reports", () => {
  test("keep one per task: the latest state, and of equal states the newest report", () => {
    const waiting = new PendingReports();
    waiting.add(report("starting"));
    waiting.add(report("running", { message: "first" }));
    waiting.add(report("running", { message: "second" }));
    waiting.add(report("preparing"));
    waiting.add(report("running", { task: "t2" }));
    expect(waiting.size).toBe(2);
    const [lot = []] = waiting.takeAll(10);
    expect(lot.map(({ taskId, status }) => `${taskId} ${status.message}`)).toEqual([
      "t1 second",
      "t2 ",
    ]);
    expect(waiting.size).toBe(0);
  });

  test("do not replace newer ones when put back", () => {
    const waiting = new PendingReports();
    waiting.add(report("running", { task: "t1" }));
    waiting.putBack([report("starting", { task: "t1" }), report("starting", { task: "t2" })]);
    const [lot = []] = waiting.takeAll(10);
    expect(lot.map(({ taskId, status }) => `${taskId} ${status.state}`).sort()).toEqual([
      "t1 running",
      "t2 starting",
    ]);
  });

  test("are taken in batches of limited size, each exactly once", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 50 }),
        fc.integer({ min: 1, max: 20 }),
        (count, most) => {
          const waiting = new PendingReports();
          for (let i = 0; i < count; i++) waiting.add(report("running", { task: `t${i}` }));
          const lots = waiting.takeAll(most);
          expect(lots.every((lot) => lot.length <= most)).toBe(true);
          expect(lots.flat().map(({ taskId }) => taskId)).toEqual(
            Array.from({ length: count }, (_, i) => `t${i}`),
          );
        },
      ),
    );
  });

  test("end in the first terminal state, or else the latest state, in any order of arrival", async () => {
    const states = OBSERVED_STATES.filter(
      (state) =>
        observedRank(state) >= observedRank("accepted") &&
        observedRank(state) <= observedRank("rejected"),
    );
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom(...states), { minLength: 1 }),
        fc.iterator(fc.boolean()),
        (sent, flush) => {
          const waiting = new PendingReports();
          let task = sampleTask({ id: "t1", node: "n1", state: "assigned" });
          const store = (): void => {
            for (const taken of waiting.takeAll(10).flat()) {
              if (classifyReport(taken, task) === "store") task = { ...task, status: taken.status };
            }
          };
          for (const state of sent) {
            waiting.add(report(state));
            if (flush.next().value === true) store();
          }
          store();
          const ends = sent.filter((state) => observedRank(state) >= observedRank("complete"));
          const furthest = [...sent].sort((a, b) => observedRank(b) - observedRank(a))[0];
          expect(task.status.state).toBe(ends[0] ?? furthest);
        },
      ),
    );
  });
});
