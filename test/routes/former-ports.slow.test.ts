/** A real Caddy with a route that has two ports, of which its task has one. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { beforeAll, expect, onTestFinished, test } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import { poolName } from "../../worker/network/dns/core/router-names.js";
import { caddyConfig } from "../../worker/router/core/caddy-config.js";
import type { Json } from "../../worker/router/core/caddy-responses.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { callApi, requestApi } from "../setup/api-client.js";
import { condaObstacle } from "../setup/conda.mjs";
import { describeIf } from "../setup/requirements.js";
import { waitFor } from "../setup/wait-for.js";
import { temporaryFolder } from "../test-host.js";
import { CADDY, provideCaddy } from "./router-image.js";

const SERVICE = "web" as ServiceId;

async function startTask(listener?: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  const stop = () => void server.close();
  onTestFinished(stop);
  await once(server, "listening");
  return { port: (server.address() as AddressInfo).port, stop };
}

/** It needs no DNS and no ports of the host, and only a reload ends the pause between two attempts. */
function configIn(folder: string, port: number, formerPorts: number[]): Json {
  const target = { kind: "tasks", port, prefix: "kept", protocol: "http" } as const;
  const route = { host: "localhost", path: "", scheme: "http", serviceId: SERVICE } as const;
  const routes = [{ ...route, target, formerPorts }];
  const table = { sequence: 1, routes, certificates: [], challengeSuffix: "", trustedProxies: [] };
  const json = JSON.stringify(caddyConfig(table, () => undefined))
    .replaceAll(`${poolName(SERVICE, "main")}.`, "127.0.0.1")
    .replaceAll(/":(\d+)"/g, `"unix/${folder}/$1"`)
    .replaceAll(/("try_(?:interval|duration)"):"\w+"/g, '$1:"1h"');
  return { ...(JSON.parse(json) as Json), logging: { logs: { default: { level: "debug" } } } };
}

async function startCaddy() {
  const folder = await temporaryFolder();
  const admin = join(folder, "admin");
  const env = { HOME: folder, CADDY_ADMIN: `unix/${admin}` };
  const child = spawn(await provideCaddy(), ["run"], { env, cwd: folder });
  onTestFinished(() => void child.kill("SIGKILL"));
  let log = "";
  child.stderr.on("data", (chunk) => (log += String(chunk)));
  await eventuallyPasses(() => requestApi(admin, { path: "/config/" }));
  return {
    load: (port: number, ...formerPorts: number[]) =>
      requestApi(admin, { path: "/load", body: configIn(folder, port, formerPorts) }),
    post: (body?: string) => callApi(join(folder, "80"), { method: "POST", path: "/", body }),
    logged: (text: string) => waitFor(() => expect(log).toContain(text)),
  };
}

describeIf("a route with a former port", condaObstacle(CADDY), () => {
  beforeAll(async () => {
    await provideCaddy();
  }, 300_000);

  test("loses no request in the reload that removes this port", async () => {
    const caddy = await startCaddy();
    const task = await startTask((request, response) => request.pipe(response));
    const former = await startTask();
    await caddy.load(task.port, former.port);
    former.stop();
    const answers = Promise.all([caddy.post("a"), caddy.post("b")]);
    await caddy.logged("connection refused");
    await caddy.logged('"status":200');
    await caddy.load(task.port);
    expect(await answers).toMatchObject([
      { status: 200, json: "a" },
      { status: 200, json: "b" },
    ]);
  });

  test("does not repeat a POST that a task has received", async () => {
    const caddy = await startCaddy();
    let received = 0;
    const { port } = await startTask(({ socket }) => {
      received++;
      socket.destroy();
    });
    await caddy.load(port, port);
    expect([(await caddy.post()).status, received]).toEqual([502, 1]);
  });
});
