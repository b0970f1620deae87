// The alerts and the dashboard use only metrics that skepd serves.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { beforeAll, expect, test } from "vitest";
import { parse } from "yaml";

import { dashboardQueries } from "./clients/dashboard.js";
import { emptyScrape } from "./setup/empty-scrape.js";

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
  const text = await emptyScrape();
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
  const described = read("../docs/reference/monitoring-details.md").matchAll(
    /^\*\*(Skep\w+)\*\* /gm,
  );
  expect([...described].map(([, name]) => name)).toEqual(alerts.map(({ alert }) => alert));
});
