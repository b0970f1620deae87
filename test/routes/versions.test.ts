/** A real Caddy between two versions of an application. */
import type { IncomingMessage } from "node:http";

import { expect, test } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import { readinessCheck, readyForwardingOf, routePortsOf } from "../../shared/model/readiness.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { routeRequests } from "../../worker/agent/core/route-requests.js";
import { probePort } from "../../worker/engine/port-probe.js";
import {
  otherVersionName,
  poolName,
  preferredName,
} from "../../worker/network/dns/core/router-names.js";
import { waitFor } from "../setup/wait-for.js";
import { describeWithCaddy, served, startCaddy, startReplicas, startTask } from "./real-caddy.js";

const NEVER = new AbortController().signal;
const OLD = "127.0.0.1";
const NEW = "127.0.0.2";
const STOPPED = "127.0.0.3";

function forwarded({ headers, url }: IncomingMessage) {
  const own = Object.entries(headers).filter(([name]) => name === "host" || name.startsWith("x-"));
  return { url, ...Object.fromEntries(own) };
}

describeWithCaddy("two versions", () => {
  test("an agent's requests have the path and the headers of the router's", async () => {
    const caddy = await startCaddy();
    const seen: object[] = [];
    const { address, port } = await startTask((request, response) => {
      seen.push(forwarded(request));
      response.end();
    });
    const routes = [
      "a.test/api:PORT,strip",
      "a.test/Shop:PORT",
      "*.b.test:PORT",
      "c.test:PORT,h2c",
    ].map((route) => `${route.replace("PORT", String(port))},tls=off`);
    await caddy.load({ routes: routes.map((route) => served(route)) });
    for (const url of ["a.test/api/up", "a.test/api", "a.test/Shop", "skep-ready.b.test/"])
      await caddy.ask(`http://${url}`);
    const ofRouter = seen.splice(0);
    expect(ofRouter).toHaveLength(4);

    const frame = { Labels: { "skep.route": routes.join(" ") } };
    const template = { ContainerSpec: { Labels: { "skep.ready.path": "/up" } } };
    const check = readinessCheck(template, routePortsOf(frame), readyForwardingOf(template, frame));
    const service = { serviceId: "web" as ServiceId, serviceName: "web", revision: 1 };
    const requests = routeRequests({ ...service, serviceLabels: frame.Labels, template });
    for (const probe of [...check!.probes, ...requests.map((request) => request.probe)])
      if (probe.kind === "http")
        await probePort(probe, { address, clock: systemClock, timeoutMs: 60_000 }, NEVER);
    expect(seen).toEqual(ofRouter);
  });

  test("an asset that one version lacks comes from the other", async () => {
    const caddy = await startCaddy();
    const { port } = await startReplicas([OLD, NEW], ({ socket, url = "" }, response) => {
      const version = socket.localAddress === OLD ? "old" : "new";
      const lacking = version === "old" && url === "/broken.js" ? 500 : 404;
      response.writeHead(url.startsWith(`/${version}`) ? 200 : lacking, { version }).end(version);
    });
    caddy.pools.main = [NEW];
    await caddy.load({
      routes: [served(`shop.test:${port}`), served(`shop.test/app:${port},strip,sticky`)],
    });
    const ask = async (path: string, options = {}) => {
      const { headers, status, text } = await caddy.ask(`http://shop.test${path}`, options);
      expect(headers["version"]).toBe(text);
      return `${status} ${text}`;
    };
    expect(await ask("/old.js")).toBe("404 new");

    caddy.names.set(otherVersionName(NEW), [STOPPED, OLD]);
    await waitFor(async () => expect(await ask("/old.js")).toBe("200 old"));
    expect(await ask("/old", { headers: { "sec-fetch-dest": "script" } })).toBe("200 old");
    expect(await ask("/app/old.css?v=1")).toBe("200 old");
    expect(await ask("/old", { headers: { "sec-fetch-dest": "document" } })).toBe("404 new");
    expect(await ask("/old.js", { method: "POST", body: "once" })).toBe("404 new");
    expect(await ask("/missing.js")).toBe("404 new");
    expect(await ask("/broken.js")).toBe("404 new");

    // As in the moment in which a version's last task leaves, the first attempt finds no task.
    const preferred = preferredName(poolName("web" as ServiceId, "main"));
    caddy.names.set(preferred, [STOPPED]);
    caddy.lookups.length = 0;
    // Caddy looks the name up again with the first request after its cached answer has expired.
    await waitFor(async () => {
      await ask("/new");
      expect(caddy.lookups).toContain(preferred);
    });
    expect(await ask("/old.js")).toBe("200 old");
  });
});
