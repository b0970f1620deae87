import { once } from "node:events";
import { createServer, type OutgoingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import type { PortProbe } from "../../shared/model/readiness.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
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
  const server = createServer((_, response) => response.writeHead(status, headers).end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const requests = routeRequests({
    serviceId: "web" as ServiceId,
    serviceName: "web",
    revision: 2,
    serviceLabels: { "skep.route": `shop.test:${(server.address() as AddressInfo).port}` },
    template: {},
  });
  const target = { address: "127.0.0.1", clock: new ManualClock(), timeoutMs: 1_000 };
  const task = { expectedAnswers: [{ address: "shop.test", status: 200 }] };
  const check = new RouteCheck(
    (probe) => probePort(probe as PortProbe, target, NEVER),
    requests,
    task,
    {},
  );
  expect((await check.compare(undefined, NEVER))?.detail).toBe(expected);
});
