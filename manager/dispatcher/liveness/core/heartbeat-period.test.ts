import { expect, test } from "vitest";

import { heartbeatPeriodMs } from "./heartbeat-period.js";

test.each([
  ["a few nodes: the default", 3, undefined, 500],
  ["two hundred", 200, undefined, 500],
  ["more nodes: 400 heartbeats per second in total", 400, undefined, 1_000],
  ["a thousand: as five hundred, so that a lost host is found in time", 1_000, undefined, 1_250],
  ["the spec's period", 3, 5e9, 5_000],
  ["the spec's shorter one", 3, 200e6, 200],
  ["the minimum", 3, 1e6, 100],
  ["the maximum", 3, 3_600e9, 60_000],
  ["never shorter than the cluster's size allows", 3_000, 200e6, 6_250],
  ["zero means the default, as in Docker", 3, 0, 500],
])("%s", (_case, nodes, wantedNanoseconds, periodMs) => {
  expect(heartbeatPeriodMs(nodes, wantedNanoseconds)).toBe(periodMs);
});
