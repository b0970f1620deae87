import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { Task } from "../../../../shared/model/task.js";
import { UsageHistory, WHOLE_CLUSTER } from "./usage-history.js";

/** Each node keeps one CPU busy, a quarter of it by a task of `web`. */
function report(history: UsageHistory, atMs: number, nodes: string[], uptimeMs = atMs): void {
  const Host = {
    AtMs: uptimeMs,
    CpuMs: uptimeMs,
    Cpus: 2,
    MemoryBytes: 100,
    MemoryTotalBytes: 900,
  };
  const Tasks = { task: { CpuMs: uptimeMs / 4, MemoryBytes: 10 } };
  const view = { task: () => ({ serviceId: "web" }) as Task };
  history.add(view, new Map(nodes.map((id) => [id as NodeId, { Host, Tasks }])), atMs);
}

test("sums up nodes and the tasks of a service", () => {
  const history = new UsageHistory();
  for (const atMs of [0, 1_000]) report(history, atMs, ["a", "b"]);
  expect(history.of("a")).toEqual([{ AtMs: 1_000, Cpus: 1, MemoryBytes: 100 }]);
  expect(history.of(WHOLE_CLUSTER)).toEqual([{ AtMs: 1_000, Cpus: 2, MemoryBytes: 200 }]);
  expect(history.of("web")).toEqual([{ AtMs: 1_000, Cpus: 0.5, MemoryBytes: 20 }]);
});

test("has no point across a restart, and none older than an hour", () => {
  const history = new UsageHistory();
  for (const atMs of [0, 1_000, 2_000]) report(history, atMs, ["a"]);
  report(history, 3_601_500, ["a"], 5);
  expect(history.of("a").map(({ AtMs }) => AtMs)).toEqual([2_000]);
  report(history, 4_000_000, []);
  expect(history.of("a")).toEqual([]);
});
