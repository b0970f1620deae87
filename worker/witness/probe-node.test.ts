/** Probes on the loopback interface. Hosts that do not answer at all are tested in the laboratory. */
import { createSocket } from "node:dgram";
import { once } from "node:events";

import { expect, onTestFinished, test, vi } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import { type Logger, silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { answerProbes } from "./answer-probes.js";
import { NONCE_BYTES, probeReply, probeRequest } from "./probe-datagram.js";
import { probeNode } from "./probe-node.js";

const nodeId = "one" as NodeId;

async function boundSocket() {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  return socket;
}

function answerOn(port: number, logger = silentLogger) {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  void answerProbes({ nodeId, listen: { host: "127.0.0.1", port }, logger }, end.signal);
}

test.each([
  ["one", true],
  ["another", false],
])("asked for %s, the daemon answers: %s", async (asked, daemonAnswers) => {
  const free = await boundSocket();
  const { port } = free.address();
  await once(free.close(), "close");
  answerOn(port);
  const probe = { probeId: 1, nodeId: asked as NodeId, address: `127.0.0.1:${port}` };
  expect(await probeNode(probe, systemClock)).toEqual({ hostAnswers: true, daemonAnswers });
});

test("a port that is in use is a warning", async () => {
  const taken = await boundSocket();
  onTestFinished(() => void taken.close());
  const warn = vi.fn<Logger["warn"]>();
  answerOn(taken.address().port, { ...silentLogger, warn });
  await expect
    .poll(() => warn.mock.calls[0]?.[0])
    .toEqual({ reason: expect.stringContaining("EADDRINUSE") });
});

test("replies and other datagrams get no reply", () => {
  const request = probeRequest(nodeId, Buffer.alloc(NONCE_BYTES, 7));
  const reply = probeReply(nodeId, request)!;
  expect(reply.length).toBeLessThan(request.length);
  for (const other of [reply, Buffer.alloc(0), request.subarray(1), Buffer.alloc(65_000)])
    expect(probeReply(nodeId, other)).toBeUndefined();
});
