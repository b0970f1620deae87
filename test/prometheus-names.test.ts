// The alerts and the dashboard use only metrics that skepd serves.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";

import { MetricRegistry } from "../node/monitoring/metric-registry.js";
import { Monitoring } from "../node/monitoring/monitoring.js";
import { Measurements } from "../shared/metrics/measurements.js";
import { silentLogger } from "../shared/ports/logger.js";
import { ManualClock } from "../shared/ports/manual-clock.js";
import { dashboardQueries } from "./clients/dashboard.js";

interface Rules {
  readonly groups: readonly {
    readonly rules: readonly { readonly alert: string; readonly expr: string }[];
  }[];
}

const read = (path: string): string =>
  readFileSync(fileURLToPath(new URL(path, import.meta.url)), "utf8");
const { groups } = parse(read("../deploy/prometheus/skep-rules.yaml")) as Rules;
const alerts = groups.flatMap(({ rules }) => rules);

/** The names of a histogram's series end in these. */
const SERIES = { counter: [""], gauge: [""], histogram: ["_bucket", "_count", "_sum"] } as const;
const METRIC_NAME = /\b(?:skep|process|nodejs)_\w+/g;

let served: ReadonlySet<string>;

beforeAll(async () => {
  const outside = { state: "inactive", role: "none", nodeId: "", nodeAddress: "" } as const;
  const measurements = new Measurements();
  const monitoring = new Monitoring({
    membership: { node: undefined, status: () => ({ ...outside, managers: [], error: "" }) },
    measurements,
    clock: new ManualClock(),
    logger: silentLogger,
  });
  const { text } = await new MetricRegistry(measurements).write(await monitoring.read());
  const types = [...text.matchAll(/^# TYPE (\w+) (counter|gauge|histogram)$/gm)];
  served = new Set(
    types.flatMap(([, name = "", type = "gauge"]) =>
      SERIES[type as keyof typeof SERIES].map((suffix) => `${name}${suffix}`),
    ),
  );
});

function unknownIn(queries: readonly string[]): readonly string[] {
  const names = queries.flatMap((query) => query.match(METRIC_NAME) ?? []);
  expect(names.length).toBeGreaterThan(0);
  return names.filter((name) => !served.has(name));
}

test("every metric of an alert is served", () => {
  expect(unknownIn(alerts.map(({ expr }) => expr))).toEqual([]);
});

test("every metric of the dashboard is served", () => {
  expect(unknownIn(dashboardQueries())).toEqual([]);
});

test("the documentation says what to do about each alert", () => {
  const described = read("../docs/operations.md").matchAll(/^\*\*(Skep\w+)\*\* /gm);
  expect([...described].map(([, name]) => name)).toEqual(alerts.map(({ alert }) => alert));
});
