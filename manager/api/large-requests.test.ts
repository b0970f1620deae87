/** Requests within the limits of the API whose lists and texts would hold up a manager. */
import { afterEach, beforeEach, expect, test } from "vitest";

import { ApiFixture, TASK_TEMPLATE } from "../../test/setup/api-fixture.js";

const PLAN = "/skep/v1/stacks/plan";

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

/** CPU time does not depend on other processes. */
const cpuMs = (): number => process.cpuUsage().user / 1000;

test("the plan of a large stack lets other work run", async () => {
  const Services = times(300, (at) => ({ Spec: { Name: `s${at}`, TaskTemplate: TASK_TEMPLATE } }));
  const readings = [cpuMs()];
  const timer = setInterval(() => readings.push(cpuMs()), 1);
  const { json } = await api.post(PLAN, { Services }).finally(() => clearInterval(timer));
  readings.push(cpuMs());
  const longestMs = Math.max(...readings.slice(1).map((ms, at) => ms - readings[at]!));
  expect(longestMs).toBeLessThan((readings.at(-1)! - readings[0]!) / 2);
  expect(json).toMatchObject({ Services: times(300, () => ({ Do: "create" })) });
});

test("a long name of an unknown field is not repeated for each of its values", async () => {
  const name = "x".repeat(5_000);
  const spec = (value: number) => ({
    Name: "web",
    TaskTemplate: TASK_TEMPLATE,
    [name]: Object.fromEntries(times(1_000, (at) => [at, value])),
  });
  await api.create("web", spec(1));
  const { status, text } = await api.post(PLAN, { Services: [{ Spec: spec(2) }] });
  expect(status).toBe(200);
  // Once in `Changes`, and once in `Differences`.
  expect(text.match(/x{100,}/g)).toEqual([name, name]);
});

test("a request cannot name thousands of subnets", async () => {
  const Config = times(1_000, (at) => ({ Subnet: `10.${at >> 8}.${at % 256}.0/24` }));
  const network = { Name: "wide", Driver: "overlay", IPAM: { Config } };
  expect((await api.post("/networks/create", network)).text).toContain("the limit is 256");
});

test("the address of a repository has a limit", async () => {
  const body = { Repository: `s3://${":".repeat(20_000)}`, Password: "a" };
  expect((await api.post("/skep/v1/backup-repository", body)).text).toContain("2048 characters");
});

test("a digest in a plan can be any text", async () => {
  const Secrets = [{ Spec: { Name: "a" }, Sha256: "€", Bytes: 1 }];
  expect((await api.post(PLAN, { Secrets })).status).toBe(200);
});
