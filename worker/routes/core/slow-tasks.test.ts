import { expect, test } from "vitest";

import type { OverlayNetwork } from "../../../shared/model/node-networks.js";
import { SlowTasks } from "./slow-tasks.js";

/** Each task has its id as its address. */
function networksOf(revisions: readonly number[], prefix = "task") {
  const endpoints = revisions.map((revision, index) => ({
    taskId: `${prefix}${index}`,
    addresses: [`task${index}`],
    state: "serving",
    routed: { serviceId: "web", revision, pool: "main" },
  }));
  return [{ endpoints }] as unknown as OverlayNetwork[];
}

function service(revisions: readonly number[]) {
  const slowTasks = new SlowTasks();
  const networks = networksOf(revisions);
  slowTasks.judge(networks);
  /** Each task answers 30 requests, whose durations repeat its list. An "error" takes 1 ms. */
  const slowAfter = (...tasks: readonly (readonly (number | "error")[])[]) => {
    for (const [index, answers] of tasks.entries())
      for (let count = 0; count < 30; count++) {
        const answer = answers[count % answers.length]!;
        const result =
          answer === "error" ? { status: 500, durationMs: 1 } : { status: 200, durationMs: answer };
        slowTasks.observe({ task: `task${index}`, ...result });
      }
    return [...slowTasks.judge(networks)];
  };
  return { slowAfter, slowTasks };
}

test.each<[string, (number | "error")[][], string[]]>([
  ["one of three that is ten times slower", [[20], [200], [20]], ["task1"]],
  ["one of two", [[20], [200]], ["task1"]],
  ["one that fails at once", [[20], [20], ["error"]], ["task2"]],
  ["only the slowest third", [[20], [20], [20], [200], [300]], ["task4"]],
  ["none that is only twice as slow", [[20], [40], [20]], []],
  ["none if most are slow", [[20], [200], [200]], []],
  ["none for the way to another host", [[0.2], [2]], []],
  ["none for a few long requests", [[20], [20, 20, 20, 20, 20, 20, 20, 20, 20, 9000]], []],
  [
    "none that has more of the expensive requests by chance",
    [
      [1, 1, 200],
      [1, 200, 200],
    ],
    [],
  ],
])("it finds %s", (_, tasks, slow) => {
  expect(service(tasks.map(() => 1)).slowAfter(...tasks)).toEqual(slow);
});

test("a task of another version is not compared", () => {
  expect(service([1, 1, 2]).slowAfter([20], [20], ["error"])).toEqual([]);
});

test("a task is used again when it has recovered, or when the others are as slow", () => {
  const { slowAfter } = service([1, 1, 1]);
  expect(slowAfter([20], [20], [200])).toEqual(["task2"]);
  expect(slowAfter([20], [20], [50])).toEqual(["task2"]);
  expect(slowAfter([20], [20], [30])).toEqual([]);
  expect(slowAfter([20], [20], [200])).toEqual(["task2"]);
  expect(slowAfter([150], [150])).toEqual([]);
});

test("a new task does not inherit the requests of its address", () => {
  const { slowAfter, slowTasks } = service([1, 1, 1]);
  slowAfter([20], [20], [200]);
  expect([...slowTasks.judge(networksOf([1, 1, 1], "next"))]).toEqual([]);
});
