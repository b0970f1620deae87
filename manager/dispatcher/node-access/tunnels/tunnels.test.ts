/** Tunnels for much data: a connection of their own, with agents whose release has them. */
import { once } from "node:events";
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { TunnelSocket } from "../../../../shared/rpc/tunnel-socket.js";
import { NodeAgents } from "../../../../test/node-agents.js";

const NODE = "node1" as NodeId;

let nodes: NodeAgents;

beforeEach(async () => {
  nodes = await NodeAgents.start();
});

afterEach(async () => {
  await nodes[Symbol.asyncDispose]();
});

/** A node that sends back what it receives. */
async function startEcho(release?: "without-bulk"): Promise<void> {
  await nodes.serveTunnels(NODE, (socket) => void socket.pipe(socket), release);
}

async function echoOf(socket: Duplex, text: string): Promise<string> {
  socket.write(text);
  const [received] = (await once(socket, "data")) as [Buffer];
  return received.toString("utf8");
}

test("much data has a connection of its own, which ends with the agent", async () => {
  await startEcho();
  const socket = await nodes.tunnels.open(NODE, "bulk");
  expect(socket).toBeInstanceOf(TLSSocket);
  expect(await echoOf(socket, "hello")).toBe("hello");
  const closed = once(socket, "close");
  nodes.stopAgent(NODE);
  await closed;
});

test.each([
  { content: "messages", release: undefined },
  { content: "bulk", release: "without-bulk" },
] as const)("$content to an agent $release use the stream", async ({ content, release }) => {
  await startEcho(release);
  const socket = await nodes.tunnels.open(NODE, content);
  expect(socket).toBeInstanceOf(TunnelSocket);
  expect(await echoOf(socket, "hello")).toBe("hello");
});

test("a hundred tunnels to one node open at the same time", async () => {
  await startEcho();
  const texts = Array.from({ length: 100 }, (_, index) => `text ${index}`);
  const echoes = texts.map(async (text) => await echoOf(await nodes.tunnels.open(NODE), text));
  expect(await Promise.all(echoes)).toEqual(texts);
});
