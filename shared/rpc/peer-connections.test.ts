import { once } from "node:events";
import { connect, type Socket } from "node:net";

import { afterEach, beforeAll, expect, test } from "vitest";

import { type TestCluster, testCluster } from "../../test/identities.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { type Logger, silentLogger } from "../ports/logger.js";
import { ManualClock } from "../ports/manual-clock.js";
import { systemClock } from "../ports/system-clock.js";
import type { ClientTrust } from "./credentials.js";
import type { ConnectionLimits } from "./peer-connections.js";
import { RpcClient } from "./rpc-client.js";
import { type AllowedCallers, ANY_NODE, type UnaryMethod } from "./rpc-method.js";
import { RpcServer } from "./rpc-server.js";

const TEXT = {
  encode: (text: string) => new TextEncoder().encode(text),
  decode: (bytes: Uint8Array) => new TextDecoder().decode(bytes),
};
const unary = (name: string, callers: AllowedCallers): UnaryMethod<string, string> => ({
  kind: "unary",
  path: `/test.Test/${name}`,
  callers,
  request: TEXT,
  response: TEXT,
});
const FOR_ANYONE = unary("ForAnyone", "anyone");
const FOR_NODES = unary("ForNodes", ANY_NODE);
const LIMITS: ConnectionLimits = {
  callsPerConnection: 2,
  unidentified: 20,
  unidentifiedMs: 1_000,
  perNode: 3,
};

let cluster: TestCluster;
const closers: (() => void)[] = [];

beforeAll(async () => {
  cluster = await testCluster();
});
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

async function serve(
  limits?: ConnectionLimits,
  logger: Logger = silentLogger,
): Promise<{ port: number; clock: ManualClock }> {
  const { identity } = await cluster.certify("manager");
  const clock = new ManualClock(systemClock.wallMs());
  const options = { identity, clock, logger, ...(limits && { limits }) };
  const server = new RpcServer(options);
  closers.push(() => server.close());
  for (const method of [FOR_ANYONE, FOR_NODES])
    server.unary(method, (request) => Promise.resolve(String(request.length)));
  return { port: await server.listen({ host: "127.0.0.1", port: 0 }), clock };
}

function client(port: number, trust: ClientTrust): RpcClient {
  const made = new RpcClient({ address: `127.0.0.1:${port}`, trust, clock: systemClock });
  closers.push(() => made.close());
  return made;
}

/** Without the time limit of a busy machine. */
function call(from: RpcClient, method: typeof FOR_NODES, text: string): Promise<string> {
  return from.call(method, text, { timeoutMs: 60_000 });
}

async function nodeTrust(): Promise<ClientTrust> {
  return { kind: "member", identity: (await cluster.certify("worker")).identity };
}

async function connectIdle(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  closers.push(() => socket.destroy());
  socket.on("error", () => undefined);
  await once(socket, "connect");
  return socket;
}

test("many connections without a certificate do not keep a node out", async () => {
  const { port } = await serve(LIMITS);
  const node = client(port, await nodeTrust());
  expect(await call(node, FOR_NODES, "a")).toBe("1");
  const idle: Socket[] = [];
  for (let i = 0; i < 2 * LIMITS.unidentified; i++) idle.push(await connectIdle(port));
  const oldest = idle.slice(0, LIMITS.unidentified);
  for (const socket of oldest) if (!socket.closed) await once(socket, "close");
  expect(idle.at(-1)?.closed).toBe(false);
  expect(await call(node, FOR_NODES, "a")).toBe("1");
  expect(await call(client(port, await nodeTrust()), FOR_NODES, "ab")).toBe("2");
});

test("a connection without a certificate ends after some time", async () => {
  const { port, clock } = await serve(LIMITS);
  const node = client(port, await nodeTrust());
  expect(await call(node, FOR_NODES, "a")).toBe("1");
  const joining = client(port, { kind: "unverified" });
  const idle = await connectIdle(port);
  expect(await call(joining, FOR_ANYONE, "a")).toBe("1");
  await clock.advance(LIMITS.unidentifiedMs);
  if (!idle.closed) await once(idle, "close");
  expect(await call(node, FOR_NODES, "a")).toBe("1");
  // Connects again.
  expect(await call(joining, FOR_ANYONE, "a")).toBe("1");
});

test("one node cannot take all connections", async () => {
  const { port } = await serve(LIMITS);
  const trust = await nodeTrust();
  const own = Array.from({ length: LIMITS.perNode }, () => client(port, trust));
  for (const one of own) expect(await call(one, FOR_NODES, "a")).toBe("1");
  await expect(call(client(port, trust), FOR_NODES, "a")).rejects.toThrow(
    /^node \w+ has 3 connections to this manager, the limit/,
  );
  expect(await call(client(port, await nodeTrust()), FOR_NODES, "a")).toBe("1");
  own[0]?.close();
  await waitFor(async () => {
    expect(await call(client(port, trust), FOR_NODES, "a")).toBe("1");
  });
});

test("only nodes may send large messages", async () => {
  const { port } = await serve();
  const large = "x".repeat(1_000_000);
  const stranger = client(port, { kind: "unverified" });
  await expect(call(stranger, FOR_ANYONE, large)).rejects.toThrow(/larger than max/);
  expect(await call(stranger, FOR_ANYONE, "x".repeat(60_000))).toBe("60000");
  expect(await call(client(port, await nodeTrust()), FOR_NODES, large)).toBe("1000000");
});

test("calls above the limit of a connection wait", async () => {
  const { port } = await serve(LIMITS);
  const node = client(port, await nodeTrust());
  const calls = Array.from({ length: 20 }, () => call(node, FOR_NODES, "a"));
  expect(new Set(await Promise.all(calls))).toEqual(new Set(["1"]));
});

test("a stranger cannot fill the log", async () => {
  const logged: string[] = [];
  const { port, clock } = await serve(undefined, {
    ...silentLogger,
    warn: (_fields: unknown, message?: string) => void logged.push(String(message)),
  });
  const stranger = client(port, { kind: "unverified" });
  const tryToCall = (): Promise<unknown> => call(stranger, FOR_NODES, "a").catch(() => undefined);
  await Promise.all(Array.from({ length: 30 }, tryToCall));
  expect(logged).toEqual(Array(10).fill("call rejected"));
  await clock.advance(1_000);
  await tryToCall();
  expect(logged).toHaveLength(11);
});
