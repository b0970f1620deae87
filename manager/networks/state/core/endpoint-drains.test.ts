import { describe, expect, test } from "vitest";

import type { NetworkId, NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { Task } from "../../../../shared/model/task.js";
import { sampleTask } from "../../../../test/samples/objects.js";
import { DRAIN_TIMEOUT_MS, EndpointDrains, taskToDrain } from "./endpoint-drains.js";

const [T1, T2] = ["t1", "t2"] as [TaskId, TaskId];
const [A, B] = ["a", "b"] as [NodeId, NodeId];

describe("an order to stop", () => {
  test("is held until no node routes to the task", () => {
    const drains = new EndpointDrains();
    drains.start(T1);
    expect(drains.published(7, [A, B], () => DRAIN_TIMEOUT_MS)).toEqual([]);
    expect(drains.isDraining(T1)).toBe(true);
    expect(drains.applied(A, 6)).toEqual([]); // an earlier network state
    expect(drains.applied(A, 7)).toEqual([]);
    expect(drains.applied(B, 9)).toEqual([T1]); // a later state includes it
    expect(drains.isDraining(T1)).toBe(false);
  });

  test("is not held if no node routes to the task", () => {
    const drains = new EndpointDrains();
    drains.start(T1);
    expect(drains.published(7, [], () => DRAIN_TIMEOUT_MS)).toEqual([T1]);
    expect(drains.isIdle).toBe(true);
  });

  test("is held by a slow node only until the timeout, and not by a disconnected one", () => {
    const drains = new EndpointDrains();
    drains.start(T1);
    drains.published(7, [A, B], () => DRAIN_TIMEOUT_MS);
    drains.start(T2);
    drains.published(8, [B], () => DRAIN_TIMEOUT_MS + 100);
    drains.applied(A, 8);
    expect(drains.timedOut(DRAIN_TIMEOUT_MS - 1).taskIds).toEqual([]);
    expect(drains.timedOut(DRAIN_TIMEOUT_MS)).toEqual({ taskIds: [T1], late: [B] });
    expect(drains.nodeDisconnected(B)).toEqual([T2]);
    expect(drains.isIdle).toBe(true);
  });

  test("is not held for a task that was removed", () => {
    const drains = new EndpointDrains();
    drains.start(T1);
    drains.published(7, [A], () => DRAIN_TIMEOUT_MS);
    drains.taskRemoved(T1);
    expect(drains.isDraining(T1)).toBe(false);
    expect(drains.applied(A, 7)).toEqual([]);
  });
});

const ADDRESSES = [{ networkId: "n" as NetworkId, addresses: ["10.0.0.5"] }];
const serving: Task = { ...sampleTask({ node: "a" }), addresses: ADDRESSES };

test.each<[string, Task, Task | undefined, "drained" | "not"]>([
  ["is to stop", serving, { ...serving, desired: "shutdown" }, "drained"],
  ["is to be removed", serving, { ...serving, desired: "remove" }, "drained"],
  ["goes on", serving, { ...serving, updatedAtMs: 1 }, "not"],
  [
    "was to stop already",
    { ...serving, desired: "shutdown" },
    { ...serving, desired: "remove" },
    "not",
  ],
  [
    "never ran",
    { ...serving, ...sampleTask({ node: "a", state: "preparing" }) },
    { ...serving, desired: "shutdown" },
    "not",
  ],
  [
    "has ended",
    serving,
    { ...sampleTask({ node: "a", state: "failed", desired: "shutdown" }) },
    "not",
  ],
  [
    "is on no network",
    sampleTask({ node: "a" }),
    sampleTask({ node: "a", desired: "shutdown" }),
    "not",
  ],
  ["is gone", serving, undefined, "not"],
])("a task that %s", (_name, before, after, expected) => {
  const event = { type: "task", before, ...(after && { after }) } as const;
  expect(taskToDrain(event)).toBe(expected === "drained" ? serving.id : undefined);
});
