/** What a real Caddy does with a request that fails: how often it sends it, and what the visitor gets. */
import { once } from "node:events";
import { get, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import type { ServedRoute } from "../../shared/model/route-table.js";
import { ROUNDS_MAX } from "../../worker/routes/core/caddy-h2c.js";
import { describeWithCaddy, served, startCaddy, startReplicas } from "./real-caddy.js";

const SITE = "http://shop.test";
const ADDRESSES = ["127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"];

/** `failed` has the address of the task for each request that it has not answered. */
async function startSite(options = "", more: Partial<ServedRoute> = {}) {
  const failed: string[] = [];
  const held: ServerResponse[] = [];
  const listener: RequestListener = ({ socket, url }, response) => {
    const { localAddress = "" } = socket;
    if (url === "/drop" || url === "/crash" || url === `/drop/${localAddress}`) {
      failed.push(localAddress);
      if (url === "/crash") tasks.stop(localAddress);
      socket.destroy();
    } else if (url !== "/twenty") response.writeHead(url === "/own" ? 502 : 200).end("app");
    else if (held.push(response) === 20) for (const one of held) one.end();
  };
  const [caddy, tasks] = [await startCaddy(), await startReplicas(ADDRESSES, listener)];
  caddy.pools.main = caddy.pools.canary = ADDRESSES;
  await caddy.load({ routes: [served(`shop.test:${tasks.port}${options}`, more)] });
  const warmUp = async () => {
    for (let at = 0; at < 2 * ADDRESSES.length; at++) await caddy.ask(SITE);
  };
  return { ...caddy, failed, tasks, warmUp };
}

/** Its task resets `/refused` with a protocol error, and ends the connection after `/last`. */
async function startHttp2Site() {
  let failures = 0;
  const server = createServer().on("stream", (stream: ServerHttp2Stream, { ":path": asked }) => {
    stream.on("error", () => undefined);
    if (asked === "/last") stream.session?.close();
    if (asked === "/refused") {
      failures++;
      stream.close(constants.NGHTTP2_PROTOCOL_ERROR);
    } else stream.resume().respond({}, { endStream: true });
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const caddy = await startCaddy();
  await caddy.load({ routes: [served(`shop.test:${(server.address() as AddressInfo).port},h2c`)] });
  return { ...caddy, failures: () => failures };
}

const KINDS: [string, string, Partial<ServedRoute>][] = [
  ["a plain route", "", {}],
  ["sticky", ",sticky", {}],
  ["canaries", "", { canary: { share: 50 } }],
  ["a former port", "", { formerPorts: [1] }],
];

describeWithCaddy("a request that was sent", () => {
  test.each(KINDS)("is repeated at most twice with %s", async (_, options, more) => {
    for (const path of ["/drop", "/crash"]) {
      const site = await startSite(options, more);
      await site.warmUp();
      expect((await site.ask(SITE + path)).status).toBe(502);
      expect(site.failed.length).toBeLessThanOrEqual(3);
      expect(new Set(site.failed).size).toBeLessThanOrEqual(2);
    }
  });

  test("leaves its first task only once, however many idle connections Go tries there", async () => {
    const { ask, failed } = await startSite();
    await Promise.all(Array.from({ length: 20 }, () => ask(`${SITE}/twenty`)));
    await ask(`${SITE}/drop`);
    expect(failed.filter((address) => address !== failed[0])).toHaveLength(1);
  });

  test("is answered by another task, as when its host is lost", async () => {
    const { ask, failed } = await startSite();
    for (let at = 0; at < 100; at++) expect((await ask(`${SITE}/drop/127.0.0.2`)).status).toBe(200);
    expect(failed).not.toEqual([]);
  });

  test.each([
    { method: "POST" },
    { method: "GET", body: "a", headers: { "content-length": "1" } },
    { method: "GET", body: "a", headers: { "transfer-encoding": "chunked" } },
  ])("is not repeated: %j", async (request) => {
    const { ask, failed, warmUp } = await startSite();
    await warmUp();
    expect([(await ask(`${SITE}/drop`, request)).status, failed.length]).toEqual([502, 1]);
  });

  test.each(["/stream", "/session"])(
    "is repeated once with h2c, when its %s ends",
    async (path) => {
      let failed = 0;
      const server = createServer().on(
        "stream",
        (stream: ServerHttp2Stream, { ":path": asked }) => {
          stream.on("error", () => undefined);
          if (asked !== "/") failed++;
          if (asked === "/stream") stream.close(constants.NGHTTP2_INTERNAL_ERROR);
          else if (asked === "/session") stream.session?.destroy(new Error("crashed"));
          else stream.respond({}, { endStream: true });
        },
      );
      onTestFinished(() => void server.close());
      await once(server.listen(0, "127.0.0.1"), "listening");
      const caddy = await startCaddy();
      await caddy.load({
        routes: [served(`shop.test:${(server.address() as AddressInfo).port},h2c`)],
      });
      expect((await caddy.ask(SITE)).status).toBe(200);
      expect([(await caddy.ask(SITE + path)).status, failed]).toEqual([502, 2]);
    },
  );

  test.each(["GET", "POST"])(
    "does not loop as %s after a protocol error of h2c",
    async (method) => {
      const { ask, failures } = await startHttp2Site();
      expect((await ask(SITE)).status).toBe(200);
      expect((await ask(`${SITE}/refused`, { method })).status).toBe(502);
      expect(failures()).toBeLessThanOrEqual(ROUNDS_MAX);
      expect((await ask(SITE)).status).toBe(200);
    },
  );

  test("does not loop after a protocol error of h2c if it has waited for its task", async () => {
    const { ask, pools } = await startHttp2Site();
    pools.main = [];
    const answers = [ask(SITE, { method: "POST", body: "a" }), ask(`${SITE}/refused`)];
    await sleep(1_000);
    pools.main = ["127.0.0.1"];
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual([200, 502]);
  });

  test("is not lost with h2c when its task ends the kept connections", async () => {
    const { ask } = await startHttp2Site();
    for (let count = 0; count < 20; count++)
      expect((await ask(`${SITE}/last`, { method: "POST" })).status).toBe(200);
  });
});

describeWithCaddy("a request that was not sent", () => {
  test.each(KINDS)(
    "waits for a task with %s, and keeps its path and body",
    async (_, options, more) => {
      const caddy = await startCaddy();
      const { port } = await startReplicas(["127.0.0.2"], (request, response) => {
        response.write(request.url);
        request.pipe(response);
      });
      caddy.pools.main = caddy.pools.canary = [];
      await caddy.load({ routes: [served(`shop.test/a:${port},strip${options}`, more)] });
      const answer = caddy.ask(`${SITE}/a/a/b`, { method: "POST", body: " body" });
      await sleep(300);
      caddy.pools.main = caddy.pools.canary = ["127.0.0.3"];
      await sleep(300);
      caddy.pools.main = caddy.pools.canary = ["127.0.0.2"];
      expect(await answer).toMatchObject({ status: 200, text: "/a/b body" });
    },
  );

  test.each(KINDS)("becomes a WebSocket at any attempt with %s", async (_, options, more) => {
    const { address, load, pools, ports } = await startCaddy();
    const { port } = await startReplicas(["127.0.0.2"], ({ headers, socket }) => {
      socket.write(
        `HTTP/1.1 101 OK\r\nConnection: ${headers.connection!}\r\nUpgrade: websocket\r\n\r\n`,
      );
    });
    pools.main = pools.canary = ["127.0.0.2", "127.0.0.3"];
    await load({ routes: [served(`shop.test:${port}${options}`, more)] });
    const headers = { host: "shop.test", connection: "Upgrade", upgrade: "websocket" };
    for (let at = 0; at < 2; at++) {
      const sent = get({ host: address, port: ports.http, headers });
      const [answer] = (await once(sent, "upgrade")) as [IncomingMessage];
      answer.socket.destroy();
      expect(answer.headers.connection).toBe("Upgrade");
    }
  });

  test("fails after 5 s", { timeout: 30_000 }, async () => {
    const { ask, tasks } = await startSite(",sticky");
    ADDRESSES.forEach(tasks.stop);
    const startMs = performance.now();
    const { headers, status } = await ask(SITE);
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(5_000);
    expect([status, headers["set-cookie"]]).toEqual([502, undefined]);
  });
});

describeWithCaddy("the page of a failing route", () => {
  test("has the status, and only the log has the cause", async () => {
    const { ask, log, logged } = await startSite();
    expect(await ask(`${SITE}/drop`, { headers: { "x-key": "sesame" } })).toMatchObject({
      status: 502,
      headers: { "cache-control": "no-store" },
      text: "502 Bad Gateway\nThis site is not available at the moment. Please try again later.\n",
    });
    const { headers, text } = await ask(`${SITE}/drop`, { headers: { accept: "text/html,*/*" } });
    expect(headers["content-type"]).toBe("text/html; charset=utf-8");
    expect(text).toContain("<h1>502 Bad Gateway</h1>");
    await logged('"error":"EOF"');
    expect(log()).toContain('"host":"shop.test","path":"/drop"');
    expect(log()).not.toContain("sesame");
  });

  test("replaces neither the application's errors nor the status for gRPC", async () => {
    const { ask } = await startSite();
    expect(await ask(`${SITE}/own`)).toMatchObject({ status: 502, text: "app" });
    const call = { method: "POST", headers: { "content-type": "application/grpc" } };
    expect(await ask(`${SITE}/drop`, call)).toMatchObject({ status: 502, text: "" });
  });

  test("is not given for a refusal, which is not logged either", async () => {
    const { ask, load, log, logged, tasks } = await startSite();
    const accounts = [{ username: "ann", password: `$2y$04$${"a".repeat(53)}` }];
    const routes = [
      served(`shop.test/admin:${tasks.port}`, { accounts }),
      served(`shop.test:${tasks.port}`, { directives: "" }),
    ];
    await load({ routes }, { directivesOf: () => ({ handler: "request_body", max_size: 1 }) });
    expect(await ask(`${SITE}/admin`)).toMatchObject({
      status: 401,
      headers: { "www-authenticate": 'Basic realm="restricted"' },
      text: "",
    });
    expect((await ask(`${SITE}/twenty`, { method: "POST", body: "long" })).status).toBe(413);
    expect((await ask(`${SITE}/drop`)).text).toContain("502 Bad Gateway");
    await logged('"status":502');
    expect(log()).not.toContain('"status":4');
  });
});
