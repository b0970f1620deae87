/** What a real Caddy answers for a route with limits, or in maintenance. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { HEALTH_PATH } from "../../shared/model/router.js";
import { REQUEST_LOG } from "../../worker/routes/core/caddy-logging.js";
import { waitFor } from "../setup/wait-for.js";
import { describeWithCaddy, served, startCaddy, startReplicas, startTask } from "./real-caddy.js";

const SITE = "http://shop.test";
const TIMEOUT_MS = 300;

describeWithCaddy("limits", () => {
  test("a response that does not begin in time gives 504, and no repeat", async () => {
    const caddy = await startCaddy();
    let received = 0;
    caddy.pools.main = ["127.0.0.2", "127.0.0.3"];
    const { port } = await startReplicas(caddy.pools.main, () => received++);
    await caddy.load({ routes: [served(`shop.test:${port}`, { timeoutMs: TIMEOUT_MS })] });
    expect((await caddy.ask(SITE)).status).toBe(504);
    await waitFor(() => expect(received).toBe(1));
  });

  test("the time limit cuts no download, event stream, gRPC call or WebSocket", async () => {
    const caddy = await startCaddy();
    const { port } = await startTask(({ headers, socket, url }, response) => {
      if (url === "/download") response.write("first ");
      if (headers.upgrade)
        socket.write("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
      void sleep(2 * TIMEOUT_MS).then(() => (headers.upgrade ? socket : response).end("late"));
    });
    await caddy.load({ routes: [served(`shop.test:${port}`, { timeoutMs: TIMEOUT_MS })] });
    const webSocket = async () => {
      const headers = { host: "shop.test", connection: "Upgrade", upgrade: "websocket" };
      const sent = get({ host: caddy.address, port: caddy.ports.http, headers });
      const [{ socket }] = (await once(sent, "upgrade")) as [IncomingMessage];
      return { text: String(await once(socket, "data")) };
    };
    const answers = await Promise.all([
      caddy.ask(`${SITE}/download`),
      caddy.ask(SITE, { headers: { accept: "text/event-stream" } }),
      caddy.ask(SITE, { method: "POST", headers: { "content-type": "application/grpc" } }),
      webSocket(),
    ]);
    expect(answers.map(({ text }) => text)).toEqual(["first late", "late", "late", "late"]);
  });

  test("a larger body gives 413, and reaches no task if it announces its size", async () => {
    const caddy = await startCaddy();
    const seen: unknown[] = [];
    const { port } = await startTask((request, response) => {
      seen.push(request.url);
      request.resume().on("end", () => response.end());
    });
    await caddy.load({ routes: [served(`shop.test:${port}`, { maxBodyBytes: 4 })] });
    const post = async (path: string, body: string, headers = {}) =>
      (await caddy.ask(SITE + path, { method: "POST", body, headers })).status;
    expect((await caddy.ask(`${SITE}/none`)).status).toBe(200);
    expect([await post("/fits", "1234"), await post("/large", "12345")]).toEqual([200, 413]);
    expect(seen).toEqual(["/none", "/fits"]);
    expect(await post("/chunks", "12345", { "transfer-encoding": "chunked" })).toBe(413);
  });
});

describeWithCaddy("maintenance", () => {
  test("shows its page as it is, and leaves the rest of the router alone", async () => {
    const caddy = await startCaddy();
    const { port } = await startTask((_, response) => response.end("app"));
    const page = "<style>p{color:red}</style>{env.HOME} \\{ä\\} }{";
    await caddy.load({
      challengeSuffix: "thumbprint",
      maintenances: [
        { id: "default", retryAfterS: 300, allowed: ["192.0.2.0/24"] },
        { id: "own", retryAfterS: 60, allowed: [], page },
        { id: "allowed", retryAfterS: 60, allowed: ["127.0.0.0/8"] },
      ],
      routes: [
        served(`shop.test:${port}`, { maintenanceId: "default" }),
        served(`shop.test/own:${port}`, { maintenanceId: "own", accounts: [] }),
        served(`shop.test/allowed:${port}`, { maintenanceId: "allowed" }),
      ],
    });
    expect(await caddy.ask(SITE, { method: "POST", body: "order" })).toMatchObject({
      status: 503,
      headers: { "retry-after": "300", "cache-control": "no-store" },
      text: expect.stringContaining("<h1>Down for maintenance</h1>"),
    });
    expect(await caddy.ask(`${SITE}/own`)).toMatchObject({ status: 503, text: page });
    const call = { method: "POST", headers: { "content-type": "application/grpc" } };
    expect(await caddy.ask(SITE, call)).toMatchObject({ status: 503, text: "" });
    expect((await caddy.ask(SITE + HEALTH_PATH)).status).toBe(200);
    expect((await caddy.ask(`${SITE}/.well-known/acme-challenge/token`)).status).toBe(200);

    expect((await caddy.ask(`${SITE}/allowed`)).text).toBe("app");
    const counted = () =>
      readFileSync(join(caddy.folder, REQUEST_LOG), "utf8").match(/(?<="route":")[^"]*/g);
    await waitFor(() => expect(counted()).toEqual(["shop.test/allowed"]));
  });
});
