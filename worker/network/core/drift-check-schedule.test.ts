import { expect, test } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import { DriftCheckSchedule } from "./drift-check-schedule.js";

const TASKS = Array.from({ length: 40 }, (_, i) => `task${i}` as TaskId);
const [A, B] = TASKS as [TaskId, TaskId];

test("without notifications tasks are checked every 15 s in rotation, the whole host every minute", () => {
  const schedule = new DriftCheckSchedule(1_000);
  expect(schedule.dueMs).toBe(16_000);
  expect(schedule.takeDue(16_000, TASKS)).toEqual({ host: "due", taskIds: TASKS.slice(0, 30) });
  expect(schedule.dueMs).toBe(31_000);
  expect(schedule.takeDue(31_000, TASKS)).toEqual({
    host: "unmonitored",
    taskIds: TASKS.slice(30),
  });
  expect(schedule.takeDue(46_000, TASKS).taskIds).toEqual(TASKS.slice(20));
  expect(schedule.takeDue(61_000, TASKS).host).toBe("unmonitored");
  expect(schedule.takeDue(76_000, TASKS).host).toBe("due");
});

test("a notification triggers a check of its subject, at least 2 s after the previous check", () => {
  const schedule = new DriftCheckSchedule(0);
  schedule.looked(0, [B]);
  expect(schedule.dueMs).toBe(2_000);
  expect(schedule.takeDue(3_000, TASKS)).toEqual({ host: "not-due", taskIds: [B] });
  expect(schedule.dueMs).toBe(15_000);
  schedule.hintHost();
  expect(schedule.dueMs).toBe(5_000);
  expect(schedule.takeDue(5_000, TASKS)).toEqual({ host: "due", taskIds: [] });
});

test("notifications do not delay the periodic check, and removed tasks are skipped", () => {
  const schedule = new DriftCheckSchedule(0);
  schedule.hintHost();
  schedule.takeDue(14_000, TASKS);
  schedule.looked(0, [A, "gone" as TaskId]);
  expect(schedule.dueMs).toBe(15_000);
  expect(schedule.takeDue(15_000, [A, B])).toEqual({ host: "due", taskIds: [A, B] });
});
