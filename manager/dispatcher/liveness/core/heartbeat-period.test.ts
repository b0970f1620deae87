import { expect, test } from "vitest";

import { heartbeatPeriodMs } from "./heartbeat-period.js";

test.each([
  ["a few nodes: the default", 3, undefined, 500],
  ["two hundred", 200, undefined, 500],
  ["more nodes: at most 400 heartbeats per second in total", 1_000, undefined, 2_500],
  ["the spec's period", 3, 5e9, 5_000],
  ["the spec's shorter one", 3, 200e6, 200],
  ["the minimum", 3, 1e6, 100],
  ["the maximum", 3, 3_600e9, 60_000],
  ["never shorter than the cluster's size allows", 3_000, 200e6, 7_500],
  ["zero means the default, as in Docker", 3, 0, 500],
])("%s", (_case, nodes, wantedNanoseconds, periodMs) => {
  expect(heartbeatPeriodMs(nodes, wantedNanoseconds)).toBe(periodMs);
});
