// The checks that judge recorded requests: each must pass a sound record, and find a breach.
import { describe, expect, test } from "vitest";

import { Evidence } from "../evidence.js";
import { FAILOVER_MS, RECOVERY_MS, STUCK_MS } from "../limits.js";
import { unnoticedFaults } from "./lasting-faults.js";
import { writersSideBySide } from "./one-writer.js";
import { lossesIn } from "./stored-data.js";
import { unexcusedOutages } from "./visitors.js";

function request(sentAtMs: number, outcome = "201", writer = "a") {
  const answer = outcome === "201" ? JSON.stringify({ writer }) : "";
  return { item: `item-${sentAtMs}`, sentAtMs, endedAtMs: sentAtMs + 10, outcome, answer };
}

/** One order every 100 ms, which fails where `fails` says so. */
function withOrders(untilMs: number, fails: (atMs: number) => boolean = () => false) {
  const evidence = new Evidence();
  evidence.requests.orders = Array.from({ length: Math.ceil(untilMs / 100) }, (_, index) =>
    request(index * 100, fails(index * 100) ? "502" : "201"),
  );
  return evidence;
}

describe("stored data", () => {
  const items = (...times: number[]) => times.map((atMs) => `item-${atMs}`);
  const reading = (stored: string[]) =>
    ({ traffic: "orders", items: stored, fromMs: 350, untilMs: 600 }) as const;

  test("expects the orders that were acknowledged before the reading began", () => {
    const evidence = withOrders(1_000, (atMs) => atMs === 100);
    expect(lossesIn(reading(items(0, 200, 300)), evidence)).toEqual([]);
    expect(lossesIn(reading(items(0, 300, 300)), evidence)).toEqual([
      expect.stringMatching(/1 orders from 00:00:00.2 to 00:00:00.2 were missing/),
      expect.stringMatching(/1 orders .* were stored twice/),
    ]);
  });

  test("forgives a restore only what was written between its backup and its end", () => {
    const evidence = withOrders(1_000);
    evidence.restores.push({ traffic: "orders", backupMs: 50, fromMs: 150, untilMs: 250 });
    expect(lossesIn(reading(items(0, 300)), evidence)).toEqual([]);
    expect(lossesIn(reading(items(300)), evidence)).toHaveLength(1);
    expect(lossesIn(reading(items(0)), evidence)).toHaveLength(1);
  });

  test("does not let a restore hide a loss that was read just before it", () => {
    const evidence = withOrders(1_000);
    evidence.restores.push({ traffic: "orders", backupMs: 50, fromMs: 600, untilMs: 800 });
    expect(lossesIn(reading(items(0, 100, 300)), evidence)).toHaveLength(1);
  });
});

describe("writers", () => {
  test("may follow each other, even if the last answer of the first one is late", () => {
    const late = { ...request(100, "201", "a"), endedAtMs: 900 };
    const uploads = [request(0), late, request(200, "201", "b"), request(300, "201", "b")];
    expect(writersSideBySide(uploads)).toEqual([]);
  });

  test("must not take turns", () => {
    const uploads = [request(0), request(100, "201", "b"), request(200)];
    expect(writersSideBySide(uploads)).toEqual([expect.stringContaining("the tasks a and b")]);
  });
});

describe("visitors", () => {
  const outage = { fromMs: 1_000, untilMs: 2_000 + FAILOVER_MS };
  const inOutage = (atMs: number) => atMs >= outage.fromMs && atMs <= outage.untilMs;
  const END_MS = outage.untilMs + 3 * RECOVERY_MS;

  test("one refused order needs an excuse for orders", () => {
    const evidence = withOrders(END_MS, (atMs) => atMs === 1_500);
    evidence.excuse(["uploads"], "all", outage);
    expect(unexcusedOutages(evidence, "orders")).toEqual([expect.stringContaining("1 × 502")]);
    evidence.excuse(["orders"], "some", outage);
    expect(unexcusedOutages(evidence, "orders")).toEqual([]);
  });

  test("an excuse for some visitors does not cover a long time without any success", () => {
    const evidence = withOrders(END_MS, inOutage);
    evidence.excuse(["orders"], "some", outage);
    expect(unexcusedOutages(evidence, "orders")).toEqual([
      expect.stringContaining("no orders succeeded"),
    ]);
    evidence.excuse(["orders"], "all", outage);
    expect(unexcusedOutages(evidence, "orders")).toEqual([]);
  });

  test("an outage until the end counts", () => {
    const evidence = withOrders(END_MS, (atMs) => atMs > 1_000);
    evidence.excuse(["orders"], "some", { fromMs: 0, untilMs: END_MS });
    expect(unexcusedOutages(evidence, "orders")).toHaveLength(1);
  });

  test.each([
    ["fault", "host1", 2],
    ["fault", "host2", 0],
    ["operator", "host2", 2],
  ] as const)("%s on host1 and planned work on %s give %i findings", (cause, host, findings) => {
    const evidence = withOrders(END_MS, inOutage);
    evidence.absences.push({ cause, host: "host1", ...outage });
    evidence.absences.push({ cause: "operator", host, ...outage });
    expect(unexcusedOutages(evidence, "orders")).toHaveLength(findings);
  });
});

test("a lasting fault must have been a problem, except during planned work", () => {
  const evidence = new Evidence();
  const span = { fromMs: 0, untilMs: 60_000 };
  const fault = { title: "host1 is paused", problem: "node.down host1", ...span };
  evidence.lastingFaults.push({ ...fault, wasProblem: true }, { ...fault, wasProblem: false });
  evidence.absences.push({ cause: "fault", host: "host1", ...span });
  expect(unnoticedFaults(evidence)).toEqual([
    "host1 is paused at 00:00:00.0, and node.down host1 was not open 60.0 s later",
  ]);
  evidence.absences.push({ cause: "operator", host: "host1", ...span });
  expect(unnoticedFaults(evidence)).toEqual([]);
});

test("the time of a fault does not count until a command is stuck", () => {
  const evidence = new Evidence();
  evidence.faults.push({ hosts: ["host1"], fromMs: 0, untilMs: 3_000 });
  evidence.faults.push({ hosts: ["host2"], fromMs: 4_000, untilMs: Infinity });
  expect(evidence.untilStuckMs(2_000, 9_000)).toBe(STUCK_MS - 1_000);
});
