import { once } from "node:events";
import { createServer, type OutgoingHttpHeaders, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import type { PortProbe } from "../../shared/model/readiness.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { Prober } from "../engine/engine.js";
import { probePort } from "../engine/port-probe.js";
import { routeRequests } from "./core/route-requests.js";
import { RouteCheck } from "./route-check.js";

const NEVER = new AbortController().signal;
const LOOP = "GET https://shop.test/ redirects to itself, and the version before answered 200";

test.each<[number, OutgoingHttpHeaders, string | undefined]>([
  [301, { location: "https://shop.test" }, LOOP],
  [302, { location: "/" }, LOOP],
  [302, { location: "/", "set-cookie": "language=en" }, undefined],
  [302, { location: "/?language=en" }, undefined],
  [301, { location: "https://www.shop.test/" }, undefined],
  [301, { location: "http://[" }, undefined],
  [200, { location: "/" }, undefined],
])("a new version that answers %i with %j", async (status, headers, expected) => {
  const check = await checkOf("", (_, response) => response.writeHead(status, headers).end());
  expect((await check.compare(undefined, NEVER))?.detail).toBe(expected);
});

test.each<[string, Record<string, string | number>, string | undefined]>([
  ["", { "/": "/wiki/", "/wiki/": 500 }, "/ redirects to a page that answers 500"],
  ["", { "/": "http://shop.test/a", "/a": "b?c", "/b?c": 503 }, "a page that answers 503"],
  ["/wiki", { "/wiki": "/wiki/main", "/wiki/main": 500 }, "a page that answers 500"],
  ["", { "/": "/wiki/", "/wiki/": 200 }, undefined],
  ["", { "/": "/wiki/", "/wiki/": 404 }, undefined],
  ["", { "/": "/a", "/a": "/b", "/b": "/a" }, undefined],
  ["", { "/": "https://login.test/a", "/a": 500 }, undefined],
  ["", { "/": "https://shop.test:8443/a", "/a": 500 }, undefined],
  ["/wiki", { "/wiki": "/wikis", "/wikis": 500 }, undefined],
])("a new version at shop.test%s with the pages %j", async (path, pages, expected) => {
  const check = await checkOf(path, ({ url = "" }, response) => {
    const page = pages[url]!;
    if (typeof page === "number") response.writeHead(page).end();
    else response.writeHead(302, { location: page }).end();
  });
  const failure = await check.compare(undefined, NEVER);
  expect(failure?.detail).toEqual(expected && expect.stringContaining(expected));
  expect(check.answers?.[0]?.status).toBe(expected === undefined ? 302 : undefined);
});

test("a redirect loses the prefix that the router would strip", async () => {
  const check = await checkOf(
    "/wiki",
    ({ url }, response) =>
      response.writeHead(url === "/main" ? 500 : 302, { location: "/wiki/main" }).end(),
    ",strip",
  );
  expect((await check.compare(undefined, NEVER))?.reason).toBe("server-error");
});

/** The check of a task with this server, whose predecessor answered 200 at `shop.test` with this path. */
async function checkOf(path: string, listener: RequestListener, options = ""): Promise<RouteCheck> {
  const server = createServer(listener);
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const requests = routeRequests({
    serviceId: "web" as ServiceId,
    serviceName: "web",
    revision: 2,
    serviceLabels: { "skep.route": `shop.test:${port}${path}${options}` },
    template: {},
  });
  const target = { address: "127.0.0.1", clock: new ManualClock(), timeoutMs: 1_000 };
  const task = { expectedAnswers: [{ address: `shop.test${path}`, status: 200 }] };
  const prober: Prober = (probe) => probePort(probe as PortProbe, target, NEVER);
  return new RouteCheck(prober, requests, task, {});
}
