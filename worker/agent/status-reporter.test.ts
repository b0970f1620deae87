import { expect, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import type { TaskStatus } from "../../shared/model/task.js";
import type { ObservedState } from "../../shared/model/task-state.js";
import { StatusReporter } from "./status-reporter.js";

const A = "a" as TaskId;
const B = "b" as TaskId;

function status(state: ObservedState): TaskStatus {
  return { state, atMs: 0, message: "" };
}

function sent(book: StatusReporter) {
  return book.takeBatch()?.updates.map(({ taskId, status: { state } }) => `${taskId} ${state}`);
}

function book(): StatusReporter {
  return new StatusReporter(() => undefined);
}

test("steps on the way to running can wait, until any task runs or ends", () => {
  const statuses = book();
  expect(statuses.pending).toBe("nothing");
  statuses.report(A, status("starting"));
  expect(statuses.pending).toBe("progress");
  for (const state of ["running", "rejected"] as const) {
    statuses.report(B, status(state));
    expect(statuses.pending).toBe("results");
  }
});

test("a batch contains the latest status of each task, and the next one waits for its acknowledgement", () => {
  const statuses = book();
  statuses.report(A, status("accepted"));
  statuses.report(A, status("preparing"));
  statuses.report(B, status("accepted"));
  expect(sent(statuses)).toEqual(["a preparing", "b accepted"]);
  statuses.report(A, status("ready"));
  expect(sent(statuses)).toBeUndefined();
  statuses.acknowledge(1);
  expect(sent(statuses)).toEqual(["a ready"]);
  statuses.acknowledge(2);
  expect(sent(statuses)).toBeUndefined();
});

test("an unacknowledged batch is sent again after the session ended", () => {
  const statuses = book();
  statuses.report(A, status("running"));
  expect(sent(statuses)).toEqual(["a running"]);
  statuses.resetSent();
  expect(sent(statuses)).toEqual(["a running"]);
  statuses.acknowledge(1); // of the previous session: does not acknowledge the current batch
  expect(sent(statuses)).toBeUndefined();
  statuses.acknowledge(2);
  statuses.resetSent();
  expect(sent(statuses)).toBeUndefined();
});

test("the newer status wins when merging with a manager's", () => {
  const statuses = book();
  statuses.merge(A, status("assigned"));
  expect(sent(statuses)).toBeUndefined();
  statuses.merge(A, status("failed"));
  expect(statuses.current(A)?.state).toBe("failed");
  statuses.merge(A, status("running"));
  expect(statuses.current(A)?.state).toBe("failed");
  expect(sent(statuses)).toEqual(["a failed"]);
});

test("a removed task's status is not sent", () => {
  const statuses = book();
  statuses.report(A, status("running"));
  statuses.remove(A);
  expect(sent(statuses)).toBeUndefined();
});

test("the stored statuses can be restored", () => {
  const before = book();
  before.report(A, status("running"));
  before.merge(B, status("assigned"));
  const after = book();
  after.restore(before.toStored());
  expect(after.toStored()).toEqual(before.toStored());
  expect(sent(after)).toEqual(["a running"]);
});
