import { expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import type { OverlayNetwork } from "../../../shared/model/node-networks.js";
import { TrafficCounter } from "./traffic-counter.js";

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

const line = (task: string, status: number, duration: number): string =>
  JSON.stringify({ msg: "handled request", duration, status, task });

test("requests count for the revision of the task that got them, until the hold ends", () => {
  const counter = new TrafficCounter();
  counter.countFor(new Set([WEB]));
  const ofCanary = [
    line("10.0.0.2", 500, 4e-7),
    line("10.0.0.2", 404, 11),
    line("10.0.0.2", 101, 60),
  ];
  counter.add(
    [line("10.0.0.1", 200, 0.002), ...ofCanary, line("10.0.0.3", 500, 1), line("", 502, 1), "{"],
    NETWORKS,
  );
  expect(counter.traffic).toEqual([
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
  counter.countFor(new Set());
  expect(counter.traffic).toEqual([]);
});
