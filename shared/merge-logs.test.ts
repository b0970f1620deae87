import { Readable } from "node:stream";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { type MergedLog, mergeLogs } from "./merge-logs.js";
import type { TaskId } from "./model/ids.js";
import { lineTime, type TaskLines } from "./model/task-log.js";

/** Every other log is opened late. */
function logOf(times: readonly string[], index: number): MergedLog<TaskLines> {
  const lines = times.map((time) => ({
    stream: "stdout",
    time,
    attributes: "",
    text: Buffer.alloc(5_000),
  }));
  const groups = [lines.slice(0, 3), [], lines.slice(3)].map((part) => ({
    taskId: String(index) as TaskId,
    lines: part,
  }));
  return { groups: Readable.from(groups), firstTime: index % 2 === 0 ? "" : (times[0] ?? "") };
}

test("each log keeps its lines and their order, and sorted logs give a sorted result", async () => {
  const times = fc.array(fc.nat(20).map((second) => lineTime(String(second))));
  await fc.assert(
    fc.property(fc.array(times), fc.boolean(), async (given, isSorted) => {
      const logs = isSorted ? given.map((log) => log.toSorted()) : given;
      const merged: TaskLines[] = [];
      for await (const batch of mergeLogs(logs.map(logOf))) merged.push(...batch);
      const timesOf = (groups: readonly TaskLines[]): string[] =>
        groups.flatMap(({ lines }) => lines.map(({ time }) => time));
      for (const [index, log] of logs.entries())
        expect(timesOf(merged.filter(({ taskId }) => taskId === String(index)))).toEqual(log);
      if (isSorted) expect(timesOf(merged)).toEqual(logs.flat().sort());
    }),
  );
});
