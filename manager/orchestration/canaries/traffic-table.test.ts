import { expect, test } from "vitest";

import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleTraffic } from "../../../test/samples/traffic.js";
import { TrafficTable } from "./traffic-table.js";

const [WEB, API] = ["web", "api"] as [ServiceId, ServiceId];

function setUp() {
  const clock = new ManualClock();
  const table = new TrafficTable(clock);
  const report = (router: string, errors: number, requests: number): void =>
    table.report(
      router as NodeId,
      [WEB, API].map((id) => sampleTraffic(id, 2, { errors, requests })),
    );
  return { clock, table, report, counted: () => table.of(WEB).get(2) };
}

test("the last reports of all routers are added up", () => {
  const { counted, report } = setUp();
  report("a", 1, 10);
  report("b", 2, 5);
  report("a", 1, 20);
  const { latencies } = sampleTraffic(WEB, 2, { errors: 3, requests: 25 });
  expect(counted()).toMatchObject({ errors: 3, requests: 25, latencies });
});

test("the recent counts are those of 50 to 60 seconds, and none once the reports end", async () => {
  const { clock, counted, report } = setUp();
  for (let second = 1; second <= 200; second++) {
    await clock.advance(1_000);
    report("a", 0, second);
    expect(counted()?.recent.requests).toBeGreaterThanOrEqual(Math.min(second, 50));
    expect(counted()?.recent.requests).toBeLessThanOrEqual(61);
  }
  await clock.advance(61_000);
  expect(counted()).toMatchObject({ requests: 200, recent: { requests: 0 } });
});

test.each([
  [0, 30],
  [150, 1_010],
])(
  "a router that has restarted, with %i errors in %i requests, counts anew",
  async (errors, requests) => {
    const { clock, counted, report } = setUp();
    report("a", 100, 1_000);
    await clock.advance(70_000);
    report("a", errors, requests);
    expect(counted()?.recent).toMatchObject({ errors, requests });
  },
);

test("forgetting a service keeps the others", () => {
  const { counted, report, table } = setUp();
  report("a", 1, 10);
  table.forget(WEB);
  expect(counted()).toBeUndefined();
  expect(table.of(API).get(2)?.requests).toBe(10);
});
