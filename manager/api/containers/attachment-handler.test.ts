/**
 * Requests that attach containers to cluster networks, against a stub engine that records its
 * requests.
 */
import { createServer, type IncomingMessage, request, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import { NotFoundError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { localClient } from "../access/api-client.js";
import type { ApiContext } from "../api-context.js";
import { ApiFrontend } from "../api-frontend.js";
import type { ContainerNetworks } from "../api-host.js";
import { RouteRules } from "../core/route-rules.js";
import { PassThrough } from "../engine/pass-through.js";
import { AttachmentHandler } from "./attachment-handler.js";

const LABELS = { "skep.network.id": "w1", "skep.network.name": "app" };
const CONTAINER = {
  Id: "c1",
  Name: "/web",
  Config: { Labels: {} },
  NetworkSettings: { Networks: { bridge: {}, "skep-w1": {} } },
};
const OTHER = { Labels: {}, NetworkSettings: { Networks: { bridge: {} } } };
/** The stub engine's responses by method and path; 404 for all others. */
const ANSWERS: Readonly<Record<string, readonly [number, unknown]>> = {
  "GET /networks": [200, [{ Name: "skep-w1", Labels: LABELS }]],
  "GET /networks/mine": [200, { Name: "mine", Labels: {} }],
  "GET /networks/bridge": [200, { Name: "bridge" }],
  "GET /networks/skep-w1": [200, { Name: "skep-w1", Labels: LABELS }],
  "GET /networks/twice": [400, { message: "network twice is ambiguous" }],
  "POST /v1.41/networks/twice/connect": [400, { message: "network twice is ambiguous" }],
  "GET /containers/a/json": [400, { message: "multiple IDs found with provided prefix: a" }],
  "GET /containers/web/json": [200, CONTAINER],
  "GET /v1.41/containers/json": [
    200,
    [
      {
        Labels: { "com.docker.swarm.task.id": "t1" },
        NetworkSettings: { Networks: { "skep-w1": {} } },
      },
      OTHER,
    ],
  ],
  "GET /v1.41/containers/web/json": [200, CONTAINER],
  "GET /v1.41/containers/plain/json": [200, OTHER],
  "POST /v1.41/containers/create": [201, { Id: "c1", Warnings: [] }],
  "POST /v1.41/networks/skep-w1/connect": [200, undefined],
  "POST /v1.41/networks/skep-w1/disconnect": [200, undefined],
  "POST /v1.41/networks/mine/connect": [200, undefined],
};

let engine: Server;
let server: ApiFrontend;
let socketPath: string;
/** POST requests that the engine received, with their bodies. */
let engineRequests: string[];
/** Query parameters of the container lists that the engine received. */
let listQueries: Readonly<Record<string, string>>[];
/** Calls on `ContainerNetworks`. */
let networkCalls: string[];
let attachError: Error | undefined;
let made = 0;

async function answerAsEngine(incoming: IncomingMessage): Promise<readonly [number, unknown]> {
  const body = await text(incoming);
  const what = `${incoming.method ?? ""} ${(incoming.url ?? "").split("?")[0] ?? ""}`;
  if (what.endsWith("/containers/json"))
    listQueries.push(Object.fromEntries(new URLSearchParams((incoming.url ?? "").split("?")[1])));
  if (incoming.method === "POST") engineRequests.push(`${what} ${body}`);
  if (body.includes("no-image")) return [404, { message: "No such image: no-image" }];
  return ANSWERS[what] ?? [404, { message: "not found" }];
}

const networks: ContainerNetworks = {
  attach: ({ networks: requested }) => {
    if (attachError !== undefined) return Promise.reject(attachError);
    networkCalls.push(`attach ${requested.map(({ target }) => target).join()}`);
    const endpoint = {
      networkId: "w1",
      name: "app",
      engineName: "skep-w1",
      addresses: ["10.0.0.5"],
      mac: "02:42:0a:00:00:05",
      subnets: [{ gateway: "10.0.0.2" }],
    };
    return Promise.resolve({ labels: { of: "ours" }, networks: [endpoint] });
  },
  creationEnded: () => void networkCalls.push("made"),
  attachmentIdOf: (_id, labels) => (labels["task"] === undefined ? ("a1" as never) : undefined),
  trigger: () => void networkCalls.push("look"),
};

beforeEach(async () => {
  [engineRequests, listQueries, networkCalls, attachError] = [[], [], [], undefined];
  const path = (): string => join(tmpdir(), `skep-attaching-${process.pid}-${++made}.sock`);
  const engineSocket = path();
  engine = createServer((incoming, response) => {
    if (incoming.url === "/_ping") {
      response.setHeader("Api-Version", "1.41").end("OK");
      return;
    }
    void answerAsEngine(incoming).then(([status, body]) => {
      response.writeHead(status, { "content-type": "application/json" });
      response.end(body === undefined ? "" : JSON.stringify(body));
    });
  });
  await new Promise<void>((resolve) => engine.listen(engineSocket, resolve));
  const client = new EngineClient(() => engineSocket, systemClock);
  const passThrough = new PassThrough(client, silentLogger);
  const random = seededRandom("attaching");
  const host = { attachments: () => networks } as unknown as ApiContext["host"];
  const closed = new AbortController().signal;
  const context = {
    host,
    features: [],
    clock: systemClock,
    logger: silentLogger,
    random,
    engine: client,
    closed,
  };
  server = new ApiFrontend({
    own: (_request, response) => response.end("own"),
    passThrough,
    attachments: new AttachmentHandler(context, passThrough),
    rules: new RouteRules([]),
    localClient: localClient("manager1"),
    clock: systemClock,
    logger: silentLogger,
  });
  socketPath = path();
  await server.listen({ path: socketPath });
});

afterEach(async () => {
  await server.close();
  engine.closeAllConnections();
  await new Promise((resolve) => engine.close(resolve));
});

interface Answer {
  readonly status: number;
  readonly body: string;
}

const post = (path: string, body: object): Promise<Answer> => ask("POST", path, body);

async function ask(method: string, path: string, body?: object): Promise<Answer> {
  const sent = request({ socketPath, method, path: `/v1.41${path}` });
  sent.setHeader("content-type", "application/json");
  sent.end(body === undefined ? "" : JSON.stringify(body));
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    sent.on("response", resolve).on("error", reject);
  });
  return { status: answer.statusCode ?? 0, body: await text(answer) };
}

const create = (network: string, Image = "busybox") =>
  post("/containers/create?name=web", { Image, HostConfig: { NetworkMode: network } });

describe("creating a container", () => {
  test("on a cluster network requests addresses from the managers, then rewrites the engine's request", async () => {
    const { status, body } = await create("app");
    expect([status, JSON.parse(body)]).toEqual([201, { Id: "c1", Warnings: [] }]);
    expect(networkCalls).toEqual(["attach app", "made"]);
    expect(engineRequests).toHaveLength(1);
    expect(JSON.parse(engineRequests[0]!.replace(/^\S+ \S+ /, ""))).toMatchObject({
      Labels: { of: "ours" },
      HostConfig: { NetworkMode: "skep-w1", Dns: ["10.0.0.2"] },
      NetworkingConfig: {
        EndpointsConfig: { "skep-w1": { IPAMConfig: { IPv4Address: "10.0.0.5" } } },
      },
    });
  });

  test.each(["mine", "bridge", "default", "host", "container:other"])(
    "on %s passes the request through unchanged",
    async (network) => {
      expect((await create(network)).status).toBe(201);
      const body = { Image: "busybox", HostConfig: { NetworkMode: network } };
      expect(engineRequests).toEqual([`POST /v1.41/containers/create ${JSON.stringify(body)}`]);
      expect(networkCalls).toEqual([]);
    },
  );

  test("adapts the request to an older engine, or refuses what it would ignore", async () => {
    const MacAddress = "02:42:ac:11:00:09";
    const NetworkingConfig = { EndpointsConfig: { default: { MacAddress } } };
    expect((await post("/containers/create", { NetworkingConfig })).status).toBe(201);
    expect(engineRequests).toEqual([
      `POST /v1.41/containers/create ${JSON.stringify({ NetworkingConfig, MacAddress })}`,
    ]);
    const refused = await post("/containers/create", { HostConfig: { Annotations: { a: "b" } } });
    expect([refused.status, refused.body]).toEqual([
      400,
      expect.stringContaining("--annotation needs Docker Engine 24.0 (API 1.43)"),
    ]);
  });

  test("with a missing image returns the engine's error and releases the addresses", async () => {
    const { status, body } = await create("app", "no-image");
    expect([status, body]).toEqual([404, '{"message":"No such image: no-image"}']);
    expect(networkCalls).toEqual(["attach app", "made"]);
  });

  test("on an unknown network does not return 404, which would make clients pull the image", async () => {
    attachError = new NotFoundError("network", "app");
    const { status, body } = await create("app");
    expect(status).toBe(400);
    expect(body).toContain(
      "Could not attach to network app: rpc error: code = NotFound desc = network app not found",
    );
    expect(engineRequests).toEqual([]);
  });

  test("fails if no manager responds", async () => {
    attachError = new UnavailableError("no manager responds");
    expect((await create("app")).status).toBe(503);
  });
});

describe("an existing container", () => {
  test("is connected with its allocated address", async () => {
    const sent = { Container: "web", EndpointConfig: { Aliases: ["late"] } };
    expect((await post("/networks/app/connect", sent)).status).toBe(200);
    expect(networkCalls).toEqual(["attach app", "made"]);
    const DriverOpts = { "skep.aliases": "late" };
    const EndpointConfig = { Aliases: [], DriverOpts, IPAMConfig: { IPv4Address: "10.0.0.5" } };
    const body = JSON.stringify({ Container: "web", EndpointConfig });
    expect(engineRequests).toEqual([`POST /v1.41/networks/skep-w1/connect ${body}`]);
  });

  test.each(["app", "w1"])("is disconnected from network %s", async (network) => {
    const sent = { Container: "web", Force: false };
    expect((await post(`/networks/${network}/disconnect`, sent)).status).toBe(200);
    expect(engineRequests).toEqual([
      `POST /v1.41/networks/skep-w1/disconnect ${JSON.stringify(sent)}`,
    ]);
    expect(networkCalls).toEqual(["look"]);
  });

  test("is connected to a local network by the engine alone", async () => {
    const sent = { Container: "web" };
    expect((await post("/networks/mine/connect", sent)).status).toBe(200);
    expect(engineRequests).toEqual([`POST /v1.41/networks/mine/connect ${JSON.stringify(sent)}`]);
    expect(networkCalls).toEqual([]);
  });

  test.each([
    ["twice", "web", 400],
    ["mine", "a", 200],
  ])("is left to the engine if a name is ambiguous: %s, %s", async (network, Container, status) => {
    expect((await post(`/networks/${network}/connect`, { Container })).status).toBe(status);
    expect(engineRequests).toHaveLength(1);
    expect(networkCalls).toEqual([]);
  });

  test("must exist", async () => {
    expect((await post("/networks/app/connect", { Container: "nobody" })).status).toBe(404);
    expect(networkCalls).toEqual([]);
  });
});

describe("container lists and inspections", () => {
  test("have the users' names of cluster networks", async () => {
    const { body } = await ask("GET", "/containers/json?all=1");
    const shown = JSON.parse(body) as { NetworkSettings: object }[];
    expect(shown.map(({ NetworkSettings }) => NetworkSettings)).toEqual([
      { Networks: { app: { NetworkID: "w1" } } },
      { Networks: { bridge: {} } },
    ]);
    const { NetworkSettings } = JSON.parse(
      (await ask("GET", "/containers/web/json")).body,
    ) as typeof CONTAINER;
    expect(NetworkSettings).toEqual({ Networks: { bridge: {}, app: { NetworkID: "w1" } } });
  });

  test("select by the users' names of networks, and know the containers of services", async () => {
    await ask("GET", `/containers/json?filters=${encodeURIComponent('{"network":["app"]}')}`);
    expect(listQueries).toEqual([{ filters: '{"network":["app","skep-w1"]}' }]);
    const filters = encodeURIComponent('{"is-task":{"false":true}}');
    const { body } = await ask("GET", `/containers/json?limit=5&filters=${filters}`);
    expect(JSON.parse(body)).toEqual([OTHER]);
  });

  test("are unchanged for other containers and for errors", async () => {
    expect((await ask("GET", "/containers/plain/json")).body).toBe(JSON.stringify(OTHER));
    expect((await ask("GET", "/containers/nobody/json")).status).toBe(404);
  });
});
