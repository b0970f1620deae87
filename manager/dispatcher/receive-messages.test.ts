import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { AgentMessage, ManagerMessage } from "../../shared/rpc/dispatcher-messages.js";
import { sampleCluster, sampleNode } from "../../test/samples/objects.js";
import { createMemoryStore } from "../store/memory-store.js";
import type { AgentConnection } from "./agent-connection.js";
import type { Hello } from "./handshake.js";
import { Liveness } from "./liveness/core/liveness.js";
import { NodeMonitor } from "./liveness/node-monitor.js";
import { NodeProber } from "./liveness/node-prober.js";
import { NodeWriter } from "./liveness/node-writer.js";
import { type MessageHandlers, receiveMessages } from "./receive-messages.js";

const NODES = ["silent", "first", "second"] as [NodeId, NodeId, NodeId];
const [SILENT, ...WITNESSES] = NODES;

/** A leader with three connected workers, and the probes that they have not answered yet. */
async function startLeader() {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
    for (const id of NODES) {
      const node = sampleNode({ id });
      tx.apply({ kind: "create-node", node: { ...node, status: { ...node.status, address: id } } });
    }
  });
  const liveness = new Liveness(clock.nowMs());
  const shared = { clock, store, liveness, logger: silentLogger };
  const sent: { to: NodeId; message: ManagerMessage }[] = [];
  const sessions = new Map(
    NODES.map((to) => [to, { send: (message: ManagerMessage) => void sent.push({ to, message }) }]),
  );
  const prober = new NodeProber({ ...shared, nodeId: "leader" as NodeId, sessions });
  const parts = { ...shared, prober, nodeWriter: new NodeWriter(shared) };
  const monitor = new NodeMonitor({ ...parts, quorum: () => "fresh", onLost: () => undefined });
  for (const id of NODES) {
    liveness.sessionStarted(
      id,
      { periodMs: 500, engineReported: { kind: "answers" } },
      clock.nowMs(),
    );
    prober.sessionStarted(id, { probePort: 2377 } as Hello);
  }
  const end = new AbortController();
  const running = monitor.run(end);
  onTestFinished(async () => {
    end.abort();
    await running;
  });
  const receive = async (nodeId: NodeId, message: AgentMessage) => {
    const connection = { nodeId, signal: end.signal } as AgentConnection;
    const messages = ReadableStream.from([message])[Symbol.asyncIterator]();
    await receiveMessages(connection, messages, {
      ...parts,
      monitor,
    } as unknown as MessageHandlers);
  };
  const answerProbes = async (answers: boolean) => {
    for (const { to, message } of sent.splice(0)) {
      if (message.kind !== "probe") continue;
      await receive(to, {
        ...message,
        kind: "probe-result",
        hostAnswers: answers,
        daemonAnswers: answers,
      });
    }
    await clock.advance(0);
  };
  return { answerProbes, clock, liveness, monitor };
}

test("the witnesses' answers mark a silent node down without waiting for the next check", async () => {
  const { answerProbes, clock, liveness, monitor } = await startLeader();
  while (liveness.suspects.length === 0) {
    await answerProbes(true);
    for (const id of WITNESSES) liveness.messageReceived(id, clock.nowMs());
    await clock.advance(10);
  }
  expect(monitor.stateOf(SILENT)).toBe("up");
  await answerProbes(false);
  expect(monitor.stateOf(SILENT)).toBe("down");
});
