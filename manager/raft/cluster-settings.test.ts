import { expect, test } from "vitest";

import { tickTimingOf } from "./cluster-settings.js";

test.each([
  [{ nodes: 49, tasks: 4_999 }, 10],
  [{ nodes: 1_000, tasks: 3_000 }, 20],
  [{ nodes: 50, tasks: 100_000 }, 20],
  [{ nodes: 5_000, tasks: 1_000_000 }, 160],
])("a cluster of %j elects after %i ticks", (size, electionTicks) => {
  expect(tickTimingOf(undefined, size)).toMatchObject({ electionTicks, heartbeatTicks: 2 });
});
