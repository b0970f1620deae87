import { expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import type { OverlayNetwork } from "../../../shared/model/node-networks.js";
import { ROUTES_PER_REPORT, TrafficCounter } from "./traffic-counter.js";

const WEB = "web" as ServiceId;
const endpoint = (address: string, serviceId: string, revision: number) => ({
  addresses: [address],
  routed: { serviceId, revision },
});
const NETWORKS = [
  {
    endpoints: [
      endpoint("10.0.0.1", WEB, 1),
      endpoint("10.0.0.2", WEB, 2),
      endpoint("10.0.0.3", "other", 1),
    ],
  },
] as unknown as OverlayNetwork[];

const ROUTE = {
  host: "a.test",
  path: "",
  serviceId: WEB,
  scheme: "http",
  target: { kind: "closed" },
} as const;

const line = (task: string, status: number, duration: number, route = "a.test"): string =>
  JSON.stringify({ duration, status, route, task });

test("requests count for the revision of the task that got them, until the hold ends", () => {
  const counter = new TrafficCounter();
  counter.countFor([{ ...ROUTE, canary: {} }]);
  const ofCanary = [
    line("10.0.0.2", 500, 4e-7),
    line("10.0.0.2", 404, 11),
    line("10.0.0.2", 101, 60),
  ];
  counter.add(
    [line("10.0.0.1", 200, 0.002), ...ofCanary, line("10.0.0.3", 500, 1), line("", 502, 1), "{"],
    NETWORKS,
  );
  expect(counter.takeReport().traffic).toEqual([
    {
      serviceId: WEB,
      revision: 1,
      requests: 1,
      errors: 0,
      latencies: [0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
    },
    {
      serviceId: WEB,
      revision: 2,
      requests: 3,
      errors: 1,
      latencies: [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1],
    },
  ]);
  counter.countFor([ROUTE]);
  expect(counter.takeReport().traffic).toEqual([]);
  expect(counter.totals).toMatchObject([{ address: "a.test", requests: 6, errors: 3 }]);
});

test("busy routes take turns in the reports, which have each request once", () => {
  const hosts = Array.from({ length: ROUTES_PER_REPORT + 1 }, (_, at) => `n${at}.test`);
  const lines = ["unknown.test", ...hosts].map((host) => line("", 200, 1, host));
  const counter = new TrafficCounter();
  counter.countFor([ROUTE, ...hosts.map((host) => ({ ...ROUTE, host }))]);
  counter.add(lines, []);
  expect(counter.takeReport().routeTraffic).toHaveLength(ROUTES_PER_REPORT);
  counter.add(lines, []);
  expect(counter.takeReport().routeTraffic.slice(0, 2)).toMatchObject([
    { address: hosts.at(-1), requests: 2 },
    { address: hosts[0], requests: 1 },
  ]);
  expect(counter.takeReport().routeTraffic).toHaveLength(1);
  expect(counter.hasUnreported).toBe(false);
});
