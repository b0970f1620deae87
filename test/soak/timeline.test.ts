import { expect, test } from "vitest";

import { Evidence } from "./evidence.js";
import { timelineOf } from "./timeline.js";

test("failed requests appear in bursts between the other events", () => {
  const evidence = new Evidence();
  evidence.events.push(
    { atMs: 500, source: "fault", text: "host1 is paused" },
    { atMs: 5_000, source: "command", text: "skep deploy: exit 1\nno leader" },
  );
  const outcomes = { 1_200: "502", 1_000: "502", 1_100: "201", 1_300: "ECONNRESET", 9_000: "500" };
  evidence.requests.orders = Object.entries(outcomes).map(([sent, outcome]) => ({
    item: sent,
    sentAtMs: Number(sent),
    endedAtMs: 20_000,
    outcome,
  }));
  expect(timelineOf(evidence).join("\n").split("\n")).toEqual([
    "00:00:00.5  fault     host1 is paused",
    "00:00:01.0  visitors  orders failed: 2 × 502, 1 × ECONNRESET, sent until 00:00:01.3",
    "00:00:05.0  command   skep deploy: exit 1",
    "                        no leader",
    "00:00:09.0  visitors  orders failed: 1 × 500, sent until 00:00:09.0",
  ]);
});
