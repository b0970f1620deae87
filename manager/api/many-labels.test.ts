/** Requests within the limits of the API whose labels would hold up a manager that is careless with them. */
import { afterAll, beforeAll, expect, test } from "vitest";

import { ApiFixture } from "../../test/setup/api-fixture.js";

type Labels = Record<string, string>;

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.start();
});
afterAll(() => api[Symbol.asyncDispose]());

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const labels = (count: number, name: (at: number) => string, text = ""): Labels =>
  Object.fromEntries(times(count, (at) => [name(at), text]));

const mounts = (Type: string, source: string) =>
  times(3_000, (at) => ({ Type, Source: `${source}${at}`, Target: `/${at}` }));

/** The lower of two measurements: the threads that compile and collect garbage add to single ones. */
async function cost(Labels: Labels, Mounts = mounts("volume", "v")) {
  const [first, second] = [await create(Labels, Mounts), await create(Labels, Mounts)];
  return { text: first.text, cpuMs: Math.min(first.cpuMs, second.cpuMs) };
}

/** CPU time does not depend on other processes. */
async function create(Labels: Labels, Mounts: ReturnType<typeof mounts>) {
  const TaskTemplate = { ContainerSpec: { Image: "a", Mounts } };
  const spec = { Name: "a", Labels, TaskTemplate };
  const before = process.cpuUsage();
  const { text } = await api.post("/services/create", spec);
  const cpuMs = process.cpuUsage(before).user / 1000;
  await api.callAs("admin", { method: "DELETE", path: "/services/a" });
  return { cpuMs, text };
}

// Otherwise their cost would hide that of the labels.
test("many volumes cost about as much as bind mounts", async () => {
  const binds = await cost({}, mounts("bind", "/v"));
  const { cpuMs, text } = await cost({});
  expect(text).toContain('"ID"');
  expect(cpuMs).toBeLessThan(500 + 2 * binds.cpuMs);
});

test.each<[string, Labels, string]>([
  ["unknown settings of a backup", labels(5_000, (at) => `skep.backup.v1.s${at}`), "v1.s0"],
  ["policies", labels(3_000, (at) => `skep.backup.v${at}.schedule`, "0 0 29 2 *"), "256 volumes"],
  ["near misses", labels(5_000, (at) => `skep.publish.adres${at}`), "4990 more"],
  ["letters in a name", { [`skep.${"a.".repeat(100_000)}`]: "" }, "is ignored"],
  ["routes", { "skep.route": times(3_000, (at) => `a.test/${at}:80`).join(" ") }, '"ID"'],
  ["invalid routes", { "skep.route": "a ".repeat(300_000) }, "5000 routes"],
  ["minutes", { "skep.backup.v1.schedule": `${"0-59,".repeat(40_000)}1 * * * *` }, "characters"],
])("many %s cost about as much as other labels, and get a short answer", async (_, own, answer) => {
  const plain = await cost(labels(5_000, (at) => `com.example.l${at}`));
  const { cpuMs, text } = await cost(own);
  expect(cpuMs).toBeLessThan(500 + 2 * plain.cpuMs);
  expect(text.slice(0, 5_000)).toContain(answer);
  expect(text.length).toBeLessThan(5_000);
});
