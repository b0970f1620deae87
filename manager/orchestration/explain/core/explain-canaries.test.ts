import { expect, test } from "vitest";

import { NS_PER_MS } from "../../../../shared/core/time.js";
import { sampleService } from "../../../../test/samples/objects.js";
import { Tables } from "../../../store/core/tables.js";
import { NO_REQUESTS } from "../../canaries/core/sum-traffic.js";
import { explainCanaries } from "./explain-canaries.js";

test.each([
  ["one bucket", [10], 0.5, 0.95],
  ["a slow tail", [0, 90, 0, 0, 0, 0, 0, 10], 1.56, 150],
  ["beyond the last bound", [...Array<number>(13).fill(0), 4], 10_000, 10_000],
])("the quantiles of the latency: %s", (_name, latencies, p50, p95) => {
  const { service } = sampleService();
  const update = { state: "updating", message: "", startedAtMs: 0, canaryFrom: 2 } as const;
  const held = { ...service, revision: 2, previous: service, update };
  const traffic = new Map([[2, { ...NO_REQUESTS, requests: 1, latencies }]]);
  const [stable, canary] = explainCanaries(new Tables(), held, [], traffic)!.Revisions;
  expect(stable).not.toHaveProperty("P50");
  expect(canary!.P50! / NS_PER_MS).toBeCloseTo(p50);
  expect(canary!.P95! / NS_PER_MS).toBeCloseTo(p95);
});
