/**
 * Clients that hold, send or leave unread too much: what they occupy is bounded, and others are served in
 * their usual time. All connections are to a daemon of this test, on its socket and on loopback.
 */
import { readFileSync } from "node:fs";
import { connect, type NetConnectOpts, type Socket } from "node:net";

import { afterAll, afterEach, beforeAll, expect, test } from "vitest";

import { SkepdProcess } from "../../e2e/skepd-process.js";
import { openRaw } from "../../setup/api-client.js";

const MIB = 1024 * 1024;
const ANSWER_MS = 1_000;
const IDLE_CONNECTIONS = 10_000;
/** For the connections in the kernel's accept queue. Far below the 30 s after which idle ones end anyway. */
const ACCEPT_MS = 5_000;
/** Of `skepd` in all of these tests; without them it has about 100 MB. */
const MEMORY_MAX_BYTES = 600 * MIB;
const SPEC = {
  Mode: { Replicated: { Replicas: 0 } },
  TaskTemplate: { ContainerSpec: { Image: "busybox" } },
};

let skepd: SkepdProcess;
let port: number;
const sockets: Socket[] = [];

beforeAll(async () => {
  skepd = await SkepdProcess.start({ engine: "process", flags: ["--listen-addr", "127.0.0.1:0"] });
  await skepd.skep.output(["swarm", "init", "--advertise-addr", "127.0.0.1"]);
  const { json } = await skepd.call({ path: "/info" });
  const { Swarm } = json as { Swarm: { RemoteManagers: readonly { Addr: string }[] } };
  port = Number(Swarm.RemoteManagers[0]?.Addr.split(":")[1]);
});
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  expect(peakMemoryBytes()).toBeLessThan(MEMORY_MAX_BYTES);
});
afterAll(async () => {
  await skepd[Symbol.asyncDispose]();
});

function peakMemoryBytes(): number {
  const status = readFileSync(`/proc/${skepd.pid}/status`, "utf8");
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}

async function expectUsualAnswers(path = "/nodes"): Promise<void> {
  const timesMs: number[] = [];
  for (let i = 0; i < 9; i++) {
    const startedMs = performance.now();
    const { status } = await skepd.call({ path });
    expect(status).toBe(200);
    timesMs.push(performance.now() - startedMs);
  }
  const [median = 0] = timesMs.toSorted((a, b) => a - b).slice(timesMs.length / 2);
  expect(median).toBeLessThan(ANSWER_MS);
}

/** Connections that send nothing. Refused ones count, too. */
async function openIdle(target: NetConnectOpts): Promise<void> {
  for (let opened = 0; opened < IDLE_CONNECTIONS; opened += 100) {
    const batch = Array.from({ length: 100 }, () => connect(target).on("error", () => undefined));
    sockets.push(...batch);
    await Promise.all(
      batch.map(
        (socket) =>
          new Promise((resolve) => socket.once("connect", resolve).once("close", resolve)),
      ),
    );
    if (opened % 1_000 === 0) await expectUsualAnswers();
  }
}

test("10,000 idle connections to the API", async () => {
  await openIdle({ path: skepd.socketPath });
  await expectUsualAnswers();
  expect(sockets.filter(({ closed }) => !closed).length).toBeLessThan(5_000);
});

test("10,000 idle connections to the port for other hosts", async () => {
  await openIdle({ port, host: "127.0.0.1" });
  await expectUsualAnswers();
  await expect
    .poll(() => sockets.filter(({ closed }) => !closed).length, { timeout: ACCEPT_MS })
    .toBeLessThan(5_000);
  expect(await skepd.skep.output(["node", "ls", "--format", "{{.Status}}"])).toBe("Ready");
});

test("a body of 100 MB of unknown length", async () => {
  const raw = openRaw(skepd.socketPath);
  await raw.write(
    "POST /services/create HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n",
  );
  const chunk = Buffer.concat([
    Buffer.from(`${MIB.toString(16)}\r\n`),
    Buffer.alloc(MIB, " "),
    Buffer.from("\r\n"),
  ]);
  for (let sent = 0; sent < 100; sent++) {
    await Promise.race([raw.write(chunk), raw.closed]);
    if (sent % 10 === 0) await expectUsualAnswers();
  }
  expect(await raw.until(/\r\n\r\n.*\}/s)).toMatch(/^HTTP\/1\.1 413 [^]*the limit is 4194304/);
  raw.destroy();
});

test("the labels of 50,000 services, in a list that is hardly read", async () => {
  const labels = Array.from({ length: 1_000 }, (_, i) => [
    `com.example.label.${i}`,
    "x".repeat(300),
  ]);
  const body = { ...SPEC, Labels: Object.fromEntries(labels) as object };
  for (let i = 0; i < 50; i++) {
    const { status } = await skepd.call({
      path: "/services/create",
      body: { ...body, Name: `s${i}` },
    });
    expect(status).toBe(201);
  }
  // The list has 16 MB.
  for (let i = 0; i < 100; i++) {
    const socket = connect(skepd.socketPath).on("error", () => undefined);
    socket.write("GET /services HTTP/1.1\r\nHost: x\r\n\r\n");
    sockets.push(socket);
  }
  for (let second = 0; second < 5; second++) {
    for (const socket of sockets) socket.read(1);
    await expectUsualAnswers("/services?filters={%22name%22:[%22s49%22]}");
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  }
});
