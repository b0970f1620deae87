// `skep route maintenance` and the limits of routes, with the real API.
import { afterEach, beforeEach, expect, test } from "vitest";

import { routeTable } from "../../manager/features/routes/route-table.js";
import { routeAddress } from "../../shared/model/route.js";
import { runAdvice } from "../setup/advice.js";
import { ApiFixture, TASK_TEMPLATE } from "../setup/api-fixture.js";
import { runSkep } from "../setup/run-skep.js";
import { ADD_OLD_MANAGER } from "../store/old-manager.js";

const FILES = {
  "down.html": "<p>Back at ten",
  "empty.html": "\n",
  "big.html": "a".repeat(300_000),
};
const WEB_ROUTES = "a.test:80 a.test/api:80 www.test,redirect=https://a.test";

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  await create("web", WEB_ROUTES);
  await create("admin", "a.test/Admin:80 b.test:80");
});
afterEach(() => api[Symbol.asyncDispose]());

const create = (Name: string, routes: string) =>
  api.post("/services/create", {
    Name,
    TaskTemplate: TASK_TEMPLATE,
    Labels: { "skep.route": routes },
  });
const skep = (line: string) =>
  runSkep(line.split(" "), { socketPath: api.socketPath, files: FILES });
const table = () => routeTable(api.store.committed, 0);
const closed = () =>
  table()
    .routes.filter(({ maintenanceId }) => maintenanceId)
    .map(routeAddress);

test.each([
  ["A.test", ["a.test", "a.test/admin", "a.test/api"]],
  ["a.test/", ["a.test"]],
  ["https://a.test/admin b.test", ["a.test/admin", "b.test"]],
  ["web", ["a.test", "a.test/api"]],
  ["--all", ["a.test", "a.test/admin", "a.test/api", "b.test"]],
])("%s selects %j", async (names, addresses) => {
  expect(await skep(`route maintenance on ${names}`)).toMatchObject({
    status: 0,
    stdout: addresses
      .map((address) => `${address} is in maintenance: all clients get the default page\n`)
      .join(""),
  });
  expect(closed()).toEqual(addresses);
  expect((await skep(`route maintenance off ${names}`)).status).toBe(0);
  expect([closed(), table().maintenances]).toEqual([[], undefined]);
});

test("a later page replaces the earlier one only on its own routes", async () => {
  await skep("route maintenance on web");
  const { stdout } = await skep(
    "route maintenance on --page down.html --retry-after 1h --allow 192.0.2.1 a.test/api",
  );
  expect(stdout).toContain("all clients except 192.0.2.1/32 get your page");
  expect((await api.get("/skep/v1/overview/stacks")).json).toMatchObject([
    { HasMaintenance: true },
  ]);
  expect(table().maintenances).toEqual([
    { id: expect.any(String), retryAfterS: 300, allowed: [] },
    {
      id: expect.any(String),
      retryAfterS: 3600,
      allowed: ["192.0.2.1/32"],
      page: "<p>Back at ten",
    },
  ]);
});

test("it outlasts updates, rollbacks and the service itself, and ends as route ls advises", async () => {
  await skep("route maintenance on a.test/");
  for (const line of ["update -d --env-add A=1 web", "rollback -d web", "rm web"])
    expect((await skep(`service ${line}`)).status).toBe(0);
  await create("next", WEB_ROUTES);
  expect(closed()).toEqual(["a.test"]);
  await runAdvice((await skep("route ls")).stdout, "route maintenance off", skep);
  expect(closed()).toEqual([]);
});

test("it can be ended for a route that is gone", async () => {
  await skep("route maintenance on b.test");
  await skep("service rm admin");
  expect((await skep("route maintenance off b.test")).status).toBe(0);
  await create("admin", "b.test:80");
  expect(closed()).toEqual([]);
});

test.each([
  ["", "name a route or a service"],
  [" --all web", "either names or --all"],
  [" web c.test", '"c.test" is neither a route to tasks nor a service'],
  [" www.test", '"www.test" is neither'],
  [" --page empty.html web", "the page is empty"],
  [" --page big.html web", "larger than 256 KiB"],
  [" --retry-after 0s web", "from 1s to 168h"],
  [" --allow office web", "is not a range of addresses"],
])("on%s is refused", async (words, problem) => {
  const { status, stderr } = await skep(`route maintenance on${words}`);
  expect(stderr).toContain(problem);
  expect([status, closed()]).toEqual([1, []]);
});

test("a route's own limits take precedence over those of its service", async () => {
  const flags = "--route-timeout 30s --route-max-body 1m";
  await skep(`service update -d ${flags} --route-add a.test/api:80,max-body=2g,timeout=off web`);
  const limits = () =>
    table().routes.map(({ maxBodyBytes, timeoutMs }) => [timeoutMs, maxBodyBytes].join());
  expect(limits()).toEqual([`30000,${2 ** 20}`, ",", `,${2 ** 31}`, ",", ","]);
  await skep("service update -d --route-timeout= --route-max-body 0 web");
  expect(limits()[0]).toBe(",");
});

test.each([
  ["--route-timeout 30", "must be a duration from 100ms to 24h, or off"],
  ["--route-add c.test:80,max-body=much", "max-body must be a size such as 512k"],
  ["--route-add c.test,redirect=https://a.test,timeout=1s", "a redirect takes no timeout"],
  ["--route-timeout 1s --route-rm a.test --route-rm a.test/api", "it needs a route"],
])("%s is refused", async (flags, problem) => {
  expect((await skep(`service update -d ${flags} web`)).stderr).toContain(problem);
});

test.each([
  "route maintenance on web",
  "service update -d --route-timeout 1s web",
  "service update -d --route-add c.test:80,max-body=1m web",
])("%s needs managers of this release", async (line) => {
  await api.store.update((tx) => tx.apply(ADD_OLD_MANAGER));
  expect((await skep(line)).stderr).toContain("needs a newer release of Skep on every manager");
});
