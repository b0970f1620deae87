// Servers on the loopback address stand for the router and the task.
import { once } from "node:events";
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer as createTcpServer, type Server } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import type { Endpoint } from "../../shared/model/node-networks.js";
import { parseRoute } from "../../shared/model/route.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import { probeRoute } from "./route-probe.js";

const serviceId = "web" as ServiceId;
const TASK: Partial<Endpoint> = {
  addresses: ["127.0.0.1"],
  state: "serving",
  routed: { serviceId, revision: 1, pool: "main" },
};

function answering(status: number, seen: string[] = []): Server {
  return createServer(({ headers, url }, response) => {
    seen.push(`${headers.host ?? ""}${url ?? ""}`);
    response.writeHead(status).end();
  });
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function probe(
  router: Server,
  task: Server,
  more: Partial<ServedRoute> = {},
  text = "a.test:PORT",
) {
  const { host, path, target } = parseRoute(text.replace("PORT", String(await listen(task))));
  const route: ServedRoute = { host, path, target, serviceId, scheme: "http", ...more };
  const port = await listen(router);
  const { FinalStatus, Outcome, Problem, Status } = await probeRoute(
    {
      routes: [route],
      networks: [{ endpoints: [TASK as Endpoint] }],
      ports: { http: port, https: port },
    },
    `${route.scheme}://${host}${path}`,
  );
  return Problem?.replace(/ at \S+/, "") ?? FinalStatus ?? Status ?? Outcome;
}

test.each([200, 302, 401, 404, 500])("the status %i is an answer", async (status) => {
  expect(await probe(answering(status), answering(503))).toBe(status);
});

test.each([
  [503, "answers 503", answering(503)],
  [
    502,
    "does not answer in plain HTTP/1.1",
    createTcpServer((socket) => socket.resume().end("-ERR\r\n")),
  ],
  [
    502,
    "closes the connection without an answer",
    createTcpServer((socket) => socket.resume().end()),
  ],
])("the status %i is a failure, of a task that %s", async (status, cause, task) => {
  expect(await probe(answering(status), task)).toBe(
    `the router answers ${status}, and the task ${cause}`,
  );
});

test.each<[string, Partial<ServedRoute>]>([
  ["a password", { accounts: [] }],
  ["directives", { directives: "respond 401" }],
  ["a maintenance page", { maintenanceId: "page" }],
  ["no certificate yet", { scheme: "https" }],
])("a route with %s is tried at a task", async (_name, more) => {
  const seen: string[] = [];
  expect(await probe(answering(401), answering(503, seen), more, "*.a.test/api:PORT,strip")).toBe(
    "the task answers 503",
  );
  expect(seen).toEqual(["skep-route-probe.a.test/"]);
});

test("a route with h2c needs only the handshake of HTTP/2", async () => {
  expect(await probe(answering(502), createHttp2Server(), {}, "a.test:PORT,h2c")).toBe("answered");
  expect(await probe(answering(502), answering(200), {}, "a.test:PORT,h2c")).toContain("HTTP/2");
});

test("a task may answer on the former port of its route", async () => {
  const formerPorts = [await listen(answering(200))];
  expect(await probe(answering(401), answering(503), { accounts: [], formerPorts })).toBe(200);
});

test("only a route of the table is tried", async () => {
  expect(await probe(answering(200), answering(200), { host: "b.test" })).toBe(
    "the router does not have this route",
  );
});

/** Redirects the first request, and answers all others with 500. */
function redirecting(location: string, seen: string[]): Server {
  return createServer(({ url = "" }, response) => {
    seen.push(url);
    if (seen.length === 1) response.writeHead(302, { location }).end();
    else response.writeHead(500).end();
  });
}

test.each([
  ["/shop/start?a=1", 500, ["/shop", "/shop/start?a=1"]],
  ["https://a.test/shop/start", 500, ["/shop", "/shop/start"]],
  ["/blog", 302, ["/shop"]],
  ["http://b.test/shop/start", 302, ["/shop"]],
])("a redirect to %s is followed only within the route", async (location, status, paths) => {
  const seen: string[] = [];
  const router = redirecting(location, seen);
  expect(await probe(router, answering(200), {}, "a.test/shop:PORT")).toBe(status);
  expect(seen).toEqual(paths);
});

test("a redirect is also followed at the task, and a loop ends", async () => {
  const closed = { directives: "" };
  expect(await probe(answering(200), redirecting("/start", []), closed)).toBe(500);
  const loop = createServer((_, response) => response.writeHead(302, { location: "/" }).end());
  expect(await probe(loop, answering(200))).toBe(302);
});
