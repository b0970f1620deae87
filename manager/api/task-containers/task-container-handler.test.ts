/** Requests about containers of tasks, through a manager's API to the engine of another node. */
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { buffer } from "node:stream/consumers";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { encodeDatagram } from "../../../shared/datagrams.js";
import type { ObservedState } from "../../../shared/model/task-state.js";
import type { ContainerEngine } from "../../../test/container-engine.js";
import { openRaw } from "../../../test/setup/api-client.js";
import type { ApiFixture } from "../../../test/setup/api-fixture.js";
import { CONTAINER_ID, TaskContainers } from "../../../test/task-containers.js";

let containers: TaskContainers;
let api: ApiFixture;
let engine: ContainerEngine;
let localEngine: ContainerEngine;

beforeEach(async () => {
  containers = await TaskContainers.start();
  ({ api, engine, localEngine } = containers);
});

afterEach(async () => {
  await containers[Symbol.asyncDispose]();
});

/** Begins a hijacked connection. */
async function startExec(id: string): Promise<ReturnType<typeof openRaw>> {
  const raw = openRaw(api.socketPath);
  const body = '{"Tty":true}';
  await raw.write(
    `POST /v1.50/exec/${id}/start HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  await raw.until(/101 UPGRADED/);
  return raw;
}

async function createExec(name = "web.1"): Promise<string> {
  const { json, status } = await api.post(`/v1.50/containers/${name}/exec`, {
    Cmd: ["sh"],
    Tty: true,
  });
  expect(status).toBe(201);
  return (json as { Id: string }).Id;
}

test("a task is found by its slot, its id, and the name and id of its container", async () => {
  const taskId = await containers.runTask();
  await containers.runTask({ containerId: "abcdef123456", slot: 2 });
  const names = ["web.1", taskId, taskId.slice(0, 12), `web.1.${taskId}`, `%2Fweb.1.${taskId}`];
  for (const name of [...names, CONTAINER_ID, CONTAINER_ID.slice(0, 12)]) {
    const { json } = await api.get(`/v1.50/containers/${name}/json`);
    expect(json, name).toMatchObject({ Id: CONTAINER_ID });
  }
  expect(engine.requests.at(-1)).toBe(`GET /v1.41/containers/${CONTAINER_ID}/json`);
  expect((await api.get("/containers/web.2/json")).json).toMatchObject({ Id: "abcdef123456" });
});

test("a container of this host's engine with the same name takes precedence", async () => {
  await containers.runTask();
  localEngine.containers.push({ Id: "local", Name: "web.1" });
  expect((await api.get("/containers/web.1/json")).json).toMatchObject({ Id: "local" });
  expect(engine.requests).toEqual([]);
});

test("what is no task, and other requests, are answered by this host's engine", async () => {
  await containers.runTask();
  for (const path of ["/v1.41/containers/other/json", "/v1.41/containers/web/json"])
    expect(await api.get(path)).toMatchObject({ status: 404 });
  await api.post("/v1.41/containers/web.1/stop", {});
  expect(localEngine.requests).toEqual([
    "GET /v1.41/containers/other/json",
    "GET /v1.41/containers/web/json",
    "POST /v1.41/containers/web.1/stop",
  ]);
  expect(engine.requests).toEqual([]);
});

test("an ambiguous name lists the tasks that may be meant", async () => {
  await containers.runTask({ containerId: "abcdef123400" });
  await containers.runTask({ containerId: "abcdef123411", slot: 2 });
  const { json, status } = await api.post("/containers/abcdef1234/kill", {});
  expect([status, json]).toEqual([
    400,
    {
      message: expect.stringMatching(
        /^abcdef1234 is ambiguous: web\.\d\.\w{25} on host1, web\.\d\.\w{25} on host1$/,
      ),
    },
  ]);
});

test("cluster networks have the names that users gave them", async () => {
  const created = await api.post("/networks/create", { Name: "app", Driver: "overlay" });
  const { Id: id } = created.json as { Id: string };
  await containers.runTask();
  engine.containers[0] = { ...engine.containers[0]!, Networks: { [`skep-${id}-2`]: { A: 1 } } };
  expect((await api.get("/containers/web.1/json")).json).toMatchObject({
    NetworkSettings: { Networks: { app: { A: 1, NetworkID: id } } },
  });
});

describe("exec", () => {
  test("returns output and exit status; each direction ends by itself", async () => {
    await containers.runTask();
    const id = await createExec();
    const raw = await startExec(id);
    await raw.write("hello");
    await raw.until(/HELLO/);
    await raw.write(" world");
    raw.end();
    expect(await raw.closed).toMatch(/HELLO WORLD$/);
    expect((await api.get(`/exec/${id}/json`)).json).toMatchObject({ ExitCode: 7 });
    expect(engine.requests).toContain('{"Cmd":["sh"],"Tty":true}');
  });

  test("ends at the engine when the client disconnects", async () => {
    await containers.runTask();
    const raw = await startExec(await createExec());
    expect(engine.openExecs).toBe(1);
    raw.destroy();
    await expect.poll(() => engine.openExecs).toBe(0);
  });

  test("ends for the client when the node's agent ends", async () => {
    await containers.runTask();
    const raw = await startExec(await createExec());
    containers.nodes.stopAgent(containers.nodeId);
    await raw.closed;
    await expect.poll(() => engine.openExecs).toBe(0);
  });

  test("is limited per node, and possible again once another one has ended", async () => {
    await containers.runTask();
    const id = await createExec();
    const open = [await startExec(id), await startExec(id), await startExec(id)];
    expect(await api.post("/containers/web.1/kill", {})).toMatchObject({
      status: 503,
      json: {
        message:
          "node host1 is not available: this manager has 3 connections to containers there, the limit; end some of them",
      },
    });
    open[0]?.destroy();
    await expect.poll(async () => (await api.post("/containers/web.1/kill", {})).status).toBe(200);
    for (const raw of open) raw.destroy();
  });
});

test("what changes a container is an event, with the client that did it", async () => {
  await containers.runTask();
  const headers = { "user-agent": "Docker-Client/28.2" };
  await api.post("/containers/web.1/kill?signal=HUP", {}, headers);
  await api.get("/containers/web.1/json");
  expect(api.events.past().at(-1)).toMatchObject({
    type: "task",
    action: "kill",
    attributes: { service: "web", node: "host1", signal: "HUP", by: "Docker-Client/28.2" },
  });
});

test("archives of any size arrive unchanged, in both directions", async () => {
  await containers.runTask();
  const archive = randomBytes(20_000_000);
  const path = "/v1.41/containers/web.1/archive?path=/tmp";
  const status = await new Promise<number | undefined>((resolve, reject) => {
    const sent = request({ socketPath: api.socketPath, path, method: "PUT" }, (answer) => {
      answer.resume().on("end", () => resolve(answer.statusCode));
    });
    sent.on("error", reject).end(archive);
  });
  expect(status).toBe(200);
  const received = await new Promise<Buffer>((resolve, reject) => {
    request({ socketPath: api.socketPath, path }, (answer) => {
      buffer(answer).then(resolve, reject);
    })
      .on("error", reject)
      .end();
  });
  expect(received.equals(archive)).toBe(true);
});

test.each([0, 10_000, 5_000_000])(
  "an upload succeeds if the engine answers and hangs up %i bytes before its end",
  async (paddingBytes) => {
    await containers.runTask();
    engine.hangUpAfterBytes = 1_000_000;
    const path = "/v1.41/containers/web.1/archive?path=/tmp";
    const sent = request({ socketPath: api.socketPath, path, method: "PUT" });
    sent.write(Buffer.alloc(engine.hangUpAfterBytes + paddingBytes));
    const [answer] = (await once(sent.end(), "response")) as [IncomingMessage];
    expect(String(await buffer(answer))).toBe("");
    expect(answer.statusCode).toBe(200);
    sent.destroy();
  },
);

describe("a port of a task", () => {
  async function connectTo(port: number, protocol: string): Promise<ReturnType<typeof openRaw>> {
    const raw = openRaw(api.socketPath);
    await raw.write(
      `POST /skep/v1/containers/web.1/connect?port=${port}&protocol=${protocol} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n`,
    );
    return raw;
  }

  beforeEach(async () => {
    await containers.runTask({ networks: { bridge: { IPAddress: "127.0.0.1" } } });
  });

  test("is reached over TCP; each direction ends by itself", async () => {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      let input = "";
      socket.on("data", (chunk: Buffer) => (input += chunk.toString()));
      socket.on("end", () => socket.end(`got ${input}`));
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const raw = await connectTo((server.address() as AddressInfo).port, "tcp");
    await raw.until(/101 UPGRADED/);
    await raw.write("hello");
    raw.end();
    expect(await raw.closed).toMatch(/got hello$/);
    server.close();
  });

  test("is reached over UDP, datagram by datagram", async () => {
    const server = createSocket("udp4");
    server.on("message", (datagram, { address, port }) => {
      server.send(`<${datagram.toString()}>`, port, address);
    });
    server.bind(0, "127.0.0.1");
    await once(server, "listening");
    const raw = await connectTo(server.address().port, "udp");
    await raw.until(/101 UPGRADED/);
    await raw.write(
      Buffer.concat([Buffer.from("one"), Buffer.from("two")].map((one) => encodeDatagram(one))),
    );
    expect(await raw.until(/<one>[^]*<two>/)).toContain(
      [Buffer.from("<one>"), Buffer.from("<two>")].map((one) => encodeDatagram(one)).join(""),
    );
    raw.destroy();
    server.close();
  });

  test("that nothing listens on is reported, as are invalid ones and unknown tasks", async () => {
    const closed = await (await connectTo(1, "tcp")).closed;
    expect(closed).toMatch(/ 502 [^]*cannot connect to port 1: connect ECONNREFUSED/);
    expect(await (await connectTo(0, "tcp")).closed).toMatch(/ 400 [^]*invalid port/);
    expect(await api.post("/skep/v1/containers/web.7/connect?port=1", {})).toMatchObject({
      status: 404,
      json: { message: "task web.7 not found" },
    });
  });
});

describe("without a container or a connection", () => {
  test("a task that waits says why", async () => {
    const status = { state: "pending" as ObservedState, atMs: 0, message: "", error: "no memory" };
    await api.addTask("web", { status });
    expect(await api.post("/containers/web.1/exec", {})).toMatchObject({
      status: 404,
      json: { message: "task web.1 has no container, its state is pending: no memory" },
    });
  });

  test("the node is named; docker inspect goes on to the task", async () => {
    await containers.runTask();
    containers.nodes.stopAgent(containers.nodeId);
    const json = { message: "node host1 is not available: it has no connection to the leader" };
    expect(await api.post("/containers/web.1/exec", {})).toMatchObject({ status: 503, json });
    expect(await api.get("/containers/web.1/json")).toMatchObject({ status: 404, json });
  });
});

test("a node refuses containers that are not tasks of the cluster", async () => {
  await containers.runTask();
  engine.containers[0] = { ...engine.containers[0]!, Labels: { "skep.cluster.id": "other" } };
  expect(await api.post("/containers/web.1/exec", {})).toMatchObject({
    status: 403,
    json: { message: `container ${CONTAINER_ID} on host1 is not a task of this cluster` },
  });
});
