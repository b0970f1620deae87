/** What a real Caddy logs, and what is counted of it. */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import type { OverlayNetwork } from "../../shared/model/node-networks.js";
import { CHALLENGE_PATH, HEALTH_PATH } from "../../shared/model/router.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { REQUEST_LOG } from "../../worker/routes/core/caddy-logging.js";
import { TrafficMeter } from "../../worker/routes/traffic-meter.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { testLogger } from "../setup/bug-watch.js";
import { describeWithCaddy, served, startCaddy, startTask } from "./real-caddy.js";

const ROUTER = "router" as TaskId;
const endpoints = [{ addresses: ["127.0.0.1"], routed: { serviceId: "web", revision: 2 } }];
const headers = { cookie: "a=sesame", authorization: "Bearer sesame", referer: "/?sesame" };

async function startSite(hasAccessLog: boolean) {
  const caddy = await startCaddy();
  const { port } = await startTask(({ socket, url = "" }, response) => {
    if (url.startsWith("/drop")) socket.destroy();
    else if (url === "/stream") response.write("first");
    else if (url === "/socket")
      socket.end("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
    else response.writeHead(url === "/error" ? 500 : 200, { "set-cookie": "b=sesame" }).end(url);
  });
  const routes = [`a.test:${port}`, `a.test/api:${port},strip`, `*.b.test:${port},tls=off`].map(
    (one) => served(one),
  );
  await caddy.load({ routes, hasAccessLog });
  const startMeter = async (): Promise<TrafficMeter> => {
    const meter = new TrafficMeter({
      networks: () => [{ endpoints } as unknown as OverlayNetwork],
      onTraffic: () => undefined,
      clock: systemClock,
      logger: testLogger,
    });
    meter.counter.countFor(routes);
    await meter.follow(ROUTER, caddy.folder);
    onTestFinished(() => meter.unfollow(ROUTER));
    return meter;
  };
  const lines = (): unknown[] =>
    (caddy.log().match(/^.*"handled request".*\n/gm) ?? []).map(
      (line) => JSON.parse(line) as unknown,
    );
  return { caddy, lines, routes, startMeter };
}

function expectTotals(meter: TrafficMeter, totals: object[]): Promise<void> {
  return eventuallyPasses(async () => expect(await meter.readTotals()).toMatchObject(totals));
}

describeWithCaddy("the logs of a router", () => {
  test("a request counts once, for its route, also across a reload and a restart of skepd", async () => {
    const { caddy, routes, startMeter } = await startSite(false);
    const meter = await startMeter();
    const uncounted = [`a.test${HEALTH_PATH}`, `a.test${CHALLENGE_PATH}token`, "unknown.test/"];
    const counted = [
      "A.test./",
      "a.test/error",
      "a.test/drop",
      "a.test/API/x",
      "x.b.test/",
      "y.b.test/",
    ];
    for (const hasAccessLog of [false, true]) {
      await caddy.load({ routes, hasAccessLog });
      for (const url of [...uncounted, ...counted]) await caddy.ask(`http://${url}`);
    }
    await expectTotals(meter, [
      { address: "a.test", requests: 6, errors: 4 },
      { address: "a.test/api", requests: 2, errors: 0 },
      { address: "*.b.test", requests: 4, errors: 0 },
    ]);
    const restarted = await startMeter();
    await caddy.ask("http://a.test/");
    await expectTotals(restarted, [{ requests: 1 }, { requests: 0 }, { requests: 0 }]);

    // Errors count by client. Only a trusted proxy can name the client, and a /64 network is one client.
    await caddy.load({ routes, trustedProxies: ["127.0.0.2/32"] });
    for (const localAddress of ["127.0.0.1", "127.0.0.2"])
      for (const client of ["192.0.2.1", "192.0.2.2", "2001:db8::1", "2001:db8::2"])
        for (const path of ["/", "/error", "/drop"])
          await caddy.ask(`http://a.test${path}`, {
            localAddress,
            headers: { "x-forwarded-for": client },
          });
    await expectTotals(restarted, [{ errors: 16 }, {}, {}]);
    const errorsByClient = restarted.counter.takeReport().routeTraffic[0]?.errorsByClient;
    expect(errorsByClient?.filter((errors) => errors > 0).sort()).toEqual([2, 2, 4, 8]);
    const logged = await readFile(join(caddy.folder, REQUEST_LOG), "utf8");
    expect(logged).toMatch(/"failed_client":"[0-9a-f]{8}"/);
    expect(logged).not.toMatch(/192\.0\.2|2001:db8/);
    expect(await caddy.ask("http://a.test/error")).toMatchObject({
      status: 500,
      headers: { "set-cookie": ["b=sesame"] },
      text: "/error",
    });
  });

  test.each([0, 50, 100])("it counts for its revision with a share of %i", async (share) => {
    const { caddy, routes: plain, startMeter } = await startSite(false);
    const routes = plain.map((route) => ({ ...route, canary: { share } }));
    const meter = await startMeter();
    meter.counter.countFor(routes);
    await caddy.load({ routes });
    for (const path of ["/", "/drop"]) await caddy.ask(`http://a.test${path}`);
    await expectTotals(meter, [{ requests: 2 }, {}, {}]);
    expect(meter.counter.takeReport().traffic).toMatchObject([
      { revision: 2, requests: 2, errors: 1 },
    ]);
  });

  test.each(["/socket", "/stream"])("%s counts, but has no latency", async (path) => {
    const { caddy, startMeter } = await startSite(false);
    const meter = await startMeter();
    const socket = connect(caddy.ports.http, caddy.address);
    socket.write(
      `GET ${path} HTTP/1.1\r\nHost: a.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`,
    );
    await once(socket, "data");
    socket.destroy();
    await expectTotals(meter, [{ requests: 1, errors: 0, latencyMs: 0 }, {}, {}]);
  });

  test.each([false, true])(
    "the output has failures, and no credentials (access log: %s)",
    async (isOn) => {
      const { caddy, lines } = await startSite(isOn);
      for (const path of [HEALTH_PATH, "/api/x", "/drop"])
        await caddy.ask(`http://a.test${path}?token=sesame`, { headers });
      await caddy.logged("/drop");
      const request = { client: "127.0.0.1", method: "GET", host: "a.test" };
      expect(lines()).toMatchObject([
        ...(isOn ? [{ ...request, route: "a.test/api", path: "/api/x", status: 200 }] : []),
        { ...request, level: "error", route: "a.test", path: "/drop", status: 502, error: "EOF" },
      ]);
      expect(caddy.log()).not.toContain("sesame");
    },
  );
});
