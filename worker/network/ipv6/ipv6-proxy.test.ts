import { randomBytes } from "node:crypto";
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { buffer } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { describeIf } from "../../../test/setup/requirements.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import type { ProxiedPort } from "./core/proxied-ports.js";
import { Ipv6Proxy, type Ipv6ProxyOptions } from "./ipv6-proxy.js";

const TARGET = "127.0.0.1";
const LIMITS = { listenersMax: 9, connectionsMax: 9, flowsMax: 9, halfClosedMs: HOUR_MS };
const HAS_IPV6 = Object.values(networkInterfaces()).some((addresses = []) =>
  addresses.some(({ address }) => address === "::1"),
);

async function startProxy(ports: readonly ProxiedPort[], options: Partial<Ipv6ProxyOptions> = {}) {
  const clock = new ManualClock();
  const problems: string[] = [];
  const report = (problem: string): void => void problems.push(problem);
  const proxy = new Ipv6Proxy({ ...LIMITS, target: TARGET, clock, report, ...options });
  proxy.update(ports);
  onTestFinished(() => proxy.update([]));
  await nextTurn();
  const pass = async (durationMs: number): Promise<void> => {
    await clock.advance(durationMs);
    await nextTurn();
  };
  return { proxy, problems, pass };
}

async function tcpServer(
  serve: (socket: Socket) => void,
  { host, port } = { host: TARGET, port: 0 },
) {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    serve(socket.on("error", () => undefined));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(port, host), "listening");
  const { port: chosen } = server.address() as AddressInfo;
  return { server, port: { protocol: "tcp", port: chosen, address: "::1" } as const };
}

function open({ address: host, port }: ProxiedPort): Socket {
  const socket = connect({ host, port, allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** The first data, or the code of the error. */
function answerOn(socket: Socket): Promise<string | undefined> {
  return once(socket, "data").then(String, (error: unknown) => (error as { code?: string }).code);
}

const greet = (socket: Socket): void => void socket.write("hello");

/** Answers with the port from which a datagram came, which identifies the flow. */
async function udpServer(): Promise<ProxiedPort> {
  const server = createSocket("udp4");
  onTestFinished(() => void server.close());
  server.on("message", (_, from) => server.send(String(from.port), from.port, from.address));
  await once(server.bind(0, TARGET), "listening");
  return { protocol: "udp", port: server.address().port, address: "::1" };
}

function udpClient(): UdpSocket {
  const socket = createSocket("udp6").bind(0, "::1");
  onTestFinished(() => void socket.close());
  return socket;
}

async function flowOf(client: UdpSocket, { address, port }: ProxiedPort): Promise<number> {
  client.send("?", port, address);
  return Number(String((await once(client, "message"))[0]));
}

describeIf("the IPv6 proxy", HAS_IPV6 ? undefined : "this machine has no IPv6", () => {
  test("a client that has closed its side gets the whole answer", async () => {
    const { port } = await tcpServer((socket) => {
      const chunks: Buffer[] = [];
      socket.on("data", (chunk: Buffer) => chunks.push(chunk));
      socket.on("end", () => socket.end(Buffer.concat(chunks)));
    });
    const { proxy } = await startProxy([port]);
    const sent = randomBytes(8 * MIB);
    expect((await buffer(open(port).end(sent))).equals(sent)).toBe(true);
    await waitFor(() => expect(proxy.hasConnections).toBe(false));
  });

  test("a server that has closed its side gets the whole request", async () => {
    let received = "";
    const { port } = await tcpServer((socket) => {
      socket.end().on("data", (data) => (received += String(data)));
    });
    await startProxy([port]);
    const client = open(port).resume();
    await once(client, "end");
    client.end("late");
    await waitFor(() => expect(received).toBe("late"));
  });

  test("a half-closed connection that stays silent is closed", async () => {
    const { port } = await tcpServer((socket) => socket.end());
    const { proxy } = await startProxy([port], { halfClosedMs: 20 });
    await once(open(port).resume(), "end");
    await waitFor(() => expect(proxy.hasConnections).toBe(false));
  });

  test("a reset and a refusal reach the client as a reset", async () => {
    const { port, server } = await tcpServer((socket) => {
      socket.on("data", () => socket.resetAndDestroy());
    });
    const { proxy } = await startProxy([port]);
    const client = open(port);
    client.write("?");
    expect(await answerOn(client)).toBe("ECONNRESET");
    server.close();
    expect(await answerOn(open(port))).toBe("ECONNRESET");
    await waitFor(() => expect(proxy.hasConnections).toBe(false));
  });

  test("a removed port refuses new connections, and keeps the open ones", async () => {
    const { port } = await tcpServer((socket) => socket.pipe(socket).write("hello"));
    const { proxy } = await startProxy([port]);
    const client = open(port);
    await answerOn(client);
    proxy.update([]);
    expect(await answerOn(open(port))).toBe("ECONNREFUSED");
    expect(await answerOn(client.end("still"))).toBe("still");
  });

  test("a port with too many connections leaves some for the others", async () => {
    const [{ port: busy }, { port: other }] = [await tcpServer(greet), await tcpServer(greet)];
    const { problems } = await startProxy([busy, other], { connectionsMax: 4 });
    const first = open(busy);
    const answers = [await answerOn(first)];
    for (const port of [busy, busy, other]) answers.push(await answerOn(open(port)));
    expect(answers).toEqual(["hello", "hello", "ECONNRESET", "hello"]);
    expect(problems).toEqual([expect.stringContaining(`${busy.port}/tcp has too many`)]);
    first.resetAndDestroy();
    await waitFor(async () => expect(await answerOn(open(busy))).toBe("hello"));
  });

  test("a program of the host keeps its port until it ends", async () => {
    const { port } = await tcpServer(greet);
    const program = await tcpServer((socket) => socket.end("mine"), { ...port, host: "::1" });
    const { pass, problems } = await startProxy([port]);
    for (let check = 0; check < 10; check++) await pass(5_000);
    expect(await answerOn(open(port))).toBe("mine");
    expect(problems).toContain(`cannot listen on [::1]:${port.port}/tcp: EADDRINUSE`);
    program.server.close();
    await pass(5_000);
    expect(await answerOn(open(port))).toBe("hello");
  });

  test("ports beyond the limit of listeners stay closed", async () => {
    const [{ port: first }, { port: second }] = [await tcpServer(greet), await tcpServer(greet)];
    const { problems } = await startProxy([first, second], { listenersMax: 1 });
    expect(await answerOn(open(first))).toBe("hello");
    expect(await answerOn(open(second))).toBe("ECONNREFUSED");
    expect(problems).toEqual([expect.stringContaining("only 1 listening")]);
  });

  test("a UDP client keeps its flow until it has been silent for two minutes", async () => {
    const port = await udpServer();
    const { pass } = await startProxy([port]);
    const [active, silent] = [udpClient(), udpClient()];
    const [kept, ended] = [await flowOf(active, port), await flowOf(silent, port)];
    await pass(1.5 * MINUTE_MS);
    await flowOf(active, port);
    await pass(MINUTE_MS);
    expect([await isBound(kept), await isBound(ended)]).toEqual([true, false]);
    expect(await flowOf(active, port)).toBe(kept);
  });

  test("at the limit the oldest UDP flow ends, and with its port every flow", async () => {
    const port = await udpServer();
    const { proxy } = await startProxy([port], { flowsMax: 2 });
    const [a, b, c] = [udpClient(), udpClient(), udpClient()];
    const flows = [await flowOf(a, port), await flowOf(b, port)];
    await flowOf(a, port);
    flows.push(await flowOf(c, port));
    expect(await Promise.all(flows.map(isBound))).toEqual([true, false, true]);
    proxy.update([]);
    await nextTurn();
    expect(await Promise.all(flows.map(isBound))).toEqual([false, false, false]);
  });
});

async function isBound(port: number): Promise<boolean> {
  const socket = createSocket("udp4").bind(port, TARGET);
  const isFree = await once(socket, "listening").then(Boolean, () => false);
  socket.close();
  return !isFree;
}
