import { expect, test } from "vitest";

import { Measurements } from "../../../shared/metrics/measurements.js";
import type { DesiredState, ObservedState } from "../../../shared/model/task-state.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleTask } from "../../../test/samples/objects.js";
import type { CommittedBatch, StoreWatcher } from "../../store/store-access.js";
import { TaskStartMeter } from "./task-start-meter.js";

type Step = readonly [afterMs: number, desired: DesiredState, state: ObservedState];

/** @returns the number of recorded starts, and their total time in seconds */
async function recorded(steps: readonly Step[]): Promise<readonly (number | undefined)[]> {
  const clock = new ManualClock();
  const starts = new Measurements().taskStarts;
  let listener: (batch: CommittedBatch) => void = () => undefined;
  const store: StoreWatcher = {
    watch: (added) => {
      listener = added;
      return { close: () => undefined };
    },
  };
  const stop = new AbortController();
  const ended = new TaskStartMeter(store, starts, clock).run({ signal: stop.signal });
  let before: ReturnType<typeof sampleTask> | undefined;
  for (const [afterMs, desired, state] of steps) {
    await clock.advance(afterMs);
    const after = sampleTask({ id: "t", desired, state });
    listener({ sequence: 1, events: [{ type: "task", ...(before && { before }), after }] });
    before = after;
  }
  stop.abort();
  await ended;
  const { values } = await starts.get();
  return ["_count", "_sum"].map(
    (suffix) => values.find(({ metricName }) => metricName?.endsWith(suffix))?.value,
  );
}

test.each<[string, readonly Step[], readonly number[]]>([
  [
    "a new task",
    [
      [0, "running", "new"],
      [100, "running", "assigned"],
      [400, "running", "running"],
      [900, "running", "running"],
    ],
    [1, 0.5],
  ],
  [
    "after its restart delay",
    [
      [0, "ready", "new"],
      [5_000, "running", "ready"],
      [200, "running", "running"],
    ],
    [1, 0.2],
  ],
  [
    "that fails before it runs",
    [
      [0, "running", "new"],
      [100, "running", "rejected"],
    ],
    [0, 0],
  ],
  ["that was decided on before this manager led", [[0, "running", "running"]], [1, 0]],
])("the start of a task: %s", async (_name, steps, expected) => {
  expect(await recorded(steps)).toEqual(expected);
});
