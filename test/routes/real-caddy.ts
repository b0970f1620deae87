/** A real Caddy with the router's configuration, on loopback, with tasks and a DNS server in this process. */
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, request, type RequestListener } from "node:http";
import { request as requestHttps, type RequestOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { AUTHORITATIVE_ANSWER, decode, encode } from "dns-packet";
import { beforeAll, expect, onTestFinished } from "vitest";

import type { ServiceId } from "../../shared/model/ids.js";
import type { Endpoint, NodeNetworks, RoutedTask } from "../../shared/model/node-networks.js";
import { parseRoute } from "../../shared/model/route.js";
import type { RouteTable, ServedRoute } from "../../shared/model/route-table.js";
import { ADMIN_SOCKET, ROUTER_FOLDER } from "../../shared/model/router.js";
import { NameIndex } from "../../worker/network/dns/core/dns-answers.js";
import {
  NO_CHOICE,
  ROUTER_RESOLVER,
  versionSplits,
  withRouterNames,
} from "../../worker/network/dns/core/router-names.js";
import { caddyConfig } from "../../worker/routes/core/caddy-config.js";
import type { DirectivesOf } from "../../worker/routes/core/caddy-handlers.js";
import { SPLIT_FILE_PREFIX, splitText } from "../../worker/routes/core/caddy-versions.js";
import { eventuallyPasses } from "../e2e/eventually.js";
import { requestApi } from "../setup/api-client.js";
import { condaObstacle } from "../setup/conda.mjs";
import { describeIf } from "../setup/requirements.js";
import { waitFor } from "../setup/wait-for.js";
import { temporaryFolder } from "../test-host.js";
import { CADDY, provideCaddy } from "./router-image.js";

/** Each Caddy has an address of its own, so they need not be chosen. */
const PORTS = { http: 20_080, https: 20_443 };

export function describeWithCaddy(name: string, tests: () => void): void {
  describeIf(name, condaObstacle(CADDY), () => {
    beforeAll(async () => {
      await provideCaddy();
    }, 300_000);
    tests();
  });
}

/** @param written as users write a route; it is served over plain HTTP unless `more` has a scheme */
export function served(written: string, more: Partial<ServedRoute> = {}): ServedRoute {
  const { host, path, target } = parseRoute(written);
  return { host, path, target, scheme: "http", serviceId: "web" as ServiceId, ...more };
}

export async function startTask(listener?: RequestListener, address = "127.0.0.1", port = 0) {
  const server = createServer(listener).listen(port, address);
  const stop = () => server.close().closeAllConnections();
  onTestFinished(stop);
  await once(server, "listening");
  return { address, port: (server.address() as AddressInfo).port, stop };
}

/** Tasks with the same port. */
export async function startReplicas(addresses: readonly string[], listener: RequestListener) {
  const first = await startTask(listener, addresses[0]);
  const tasks = [first];
  for (const address of addresses.slice(1))
    tasks.push(await startTask(listener, address, first.port));
  return { port: first.port, stop: (address: string) => tasks[addresses.indexOf(address)]?.stop() };
}

interface Loading {
  readonly directivesOf?: DirectivesOf;
  readonly edit?: (json: string) => string;
}

/** It ends with the test. `folder` stands for the router's, and `pools` has the tasks of all services. */
export async function startCaddy() {
  const folder = await temporaryFolder();
  const address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  const pools: Pools = { main: ["127.0.0.1"], canary: ["127.0.0.1"] };
  /** They take precedence over `pools`. As in the router's DNS, an unknown name of another version has the broadcast address. */
  const names = new Map<string, readonly string[]>();
  let index: NameIndex | undefined;
  /** Each name that Caddy has looked up, in order. */
  const lookups: string[] = [];
  const resolver = await startResolver((name) => {
    lookups.push(name);
    const answer = index?.answer("127.0.0.1", { name, type: "A" }, 0);
    if (answer?.kind === "addresses") return answer.addresses;
    if (name.startsWith("other.") || names.has(name)) return names.get(name) ?? ["255.255.255.255"];
    return pools[/^(preferred\.)?canary\./.test(name) ? "canary" : "main"];
  });
  const admin = join(folder, ADMIN_SOCKET);
  const env = { HOME: folder, CADDY_ADMIN: `unix/${admin}` };
  const child = spawn(await provideCaddy(), ["run"], { env, cwd: folder });
  onTestFinished(() => void child.kill("SIGKILL"));
  let log = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk) => (log += String(chunk)));
  // Each load replaces the server of administration too.
  const headers = { connection: "close" };
  await eventuallyPasses(() => requestApi(admin, { path: "/config/", headers }));
  return {
    address,
    admin,
    folder,
    lookups,
    names,
    pools,
    ports: PORTS,
    log: () => log,
    logged: (part: string) => waitFor(() => expect(log).toContain(part)),
    ask: (url: string, options?: Asking) => ask(address, url, options),
    /** Replaces `pools` and `names` by the names and files that an agent derives from these tasks. */
    async follow(endpoints: readonly Endpoint[]) {
      const node = { networks: [{ endpoints }] } as unknown as NodeNetworks;
      for (const [serviceId, split] of versionSplits(node.networks))
        await writeFile(join(folder, SPLIT_FILE_PREFIX + serviceId), splitText(split));
      const noNames = { listen: [], networks: [], clients: [] };
      index = new NameIndex(withRouterNames(noNames, node, NO_CHOICE));
    },
    async load(table: Partial<RouteTable>, { directivesOf, edit = String }: Loading = {}) {
      const empty = { routes: [], certificates: [], challengeSuffix: "", trustedProxies: [] };
      const whole = { sequence: 1, ...empty, ...table };
      const json = JSON.stringify(caddyConfig(whole, (route) => directivesOf?.(route)))
        .replaceAll(ROUTER_RESOLVER, resolver)
        .replaceAll(ROUTER_FOLDER, folder)
        .replaceAll('":80"', `"${address}:${PORTS.http}"`)
        .replaceAll('":443"', `"${address}:${PORTS.https}"`);
      await requestApi(admin, { path: "/load", headers, body: JSON.parse(edit(json)) });
      // The former listeners close later, and reset their connections. A host holds these back meanwhile.
      await waitFor(() => expect(listenersAt(address)).toBe(Object.keys(PORTS).length));
    },
  };
}

function listenersAt(address: string): number {
  const host = Buffer.from(address.split(".").map(Number).reverse()).toString("hex");
  const ports = Object.values(PORTS).map((port) => port.toString(16));
  const listening = new RegExp(` ${host}:(?:${ports.join("|")}) 0+:0+ 0A `, "gi");
  return readFileSync("/proc/net/tcp", "utf8").match(listening)?.length ?? 0;
}

type Asking = Omit<RequestOptions, "headers"> & {
  readonly headers?: Record<string, string>;
  readonly body?: string;
};

/** The name and the path are sent as they are written. */
async function ask(address: string, url: string, { body, headers, ...options }: Asking = {}) {
  const [, secure, host = "", path] = /^http(s)?:\/\/([^/]*)(.*)$/.exec(url) ?? [];
  const sent = (secure ? requestHttps : request)({
    host: address,
    port: secure ? PORTS.https : PORTS.http,
    path,
    headers: { host, ...headers },
    agent: false,
    rejectUnauthorized: false,
    ...options,
  });
  const [answer] = (await once(sent.end(body), "response")) as [IncomingMessage];
  return { status: answer.statusCode, headers: answer.headers, text: await text(answer) };
}

type Pools = Record<RoutedTask["pool"], readonly string[]>;

async function startResolver(addressesOf: (name: string) => readonly string[]): Promise<string> {
  const socket = createSocket("udp4", (query, { address, port }) => {
    const { id, questions = [] } = decode(query);
    const answers = questions.flatMap(({ name }) =>
      addressesOf(name).map((data) => ({ type: "A", name, data }) as const),
    );
    const flags = AUTHORITATIVE_ANSWER;
    socket.send(encode({ type: "response", id, flags, questions, answers }), port, address);
  });
  onTestFinished(() => void socket.close());
  await once(socket.bind(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${socket.address().port}`;
}
