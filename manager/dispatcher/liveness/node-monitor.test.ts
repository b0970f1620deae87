import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { Liveness } from "./core/liveness.js";
import { NodeMonitor } from "./node-monitor.js";
import { NodeProber } from "./node-prober.js";
import { NodeWriter } from "./node-writer.js";

const [OWN, OTHER, THIRD] = ["own", "other", "third"] as [NodeId, NodeId, NodeId];

/** A running monitor with one connected node, and the times of its checks. */
function startMonitor() {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const liveness = new Liveness(clock.nowMs());
  const shared = { clock, store, liveness, logger: silentLogger };
  const checks: number[] = [];
  const monitor = new NodeMonitor({
    ...shared,
    ownAgent: OWN,
    nodeWriter: new NodeWriter(shared),
    prober: new NodeProber({ ...shared, nodeId: OWN, sessions: new Map() }),
    quorum: () => {
      checks.push(clock.nowMs());
      return "fresh";
    },
    onLost: () => undefined,
  });
  liveness.sessionStarted(
    OTHER,
    { periodMs: 500, engineReported: { kind: "answers" } },
    clock.nowMs(),
  );
  const end = new AbortController();
  const running = monitor.run(end);
  onTestFinished(async () => {
    end.abort();
    await running;
  });
  const sendHeartbeats = async (count: number) => {
    const times = [];
    for (let i = 0; i < count; i++) {
      await clock.advance(500);
      times.push(clock.nowMs());
      liveness.messageReceived(OTHER, clock.nowMs());
      monitor.heartbeatReceived();
      await clock.advance(0);
    }
    return times;
  };
  return { checks, clock, liveness, monitor, sendHeartbeats };
}

test("the leader's own agent sends fewer heartbeats", () => {
  const { monitor } = startMonitor();
  expect([OWN, OTHER].map((id) => monitor.heartbeatPeriodMs(id))).toEqual([5_000, 500]);
});

test("while all nodes are well, checks wake the process no more often than heartbeats", async () => {
  const { checks, sendHeartbeats } = startMonitor();
  await sendHeartbeats(10);
  checks.length = 0;
  expect(checks).toEqual(await sendHeartbeats(10));
});

test("after a stall, waiting heartbeats are read before a node is suspected", async () => {
  const { clock, liveness, monitor, sendHeartbeats } = startMonitor();
  await sendHeartbeats(10);
  await clock.advance(490);
  monitor.heartbeatReceived(); // of another node
  await clock.advance(0);
  const nowMs = clock.nowMs.bind(clock);
  clock.nowMs = () => nowMs() + 2_000;
  monitor.heartbeatReceived();
  await clock.advance(0);
  expect(liveness.suspects).toEqual([]);
  await clock.advance(100);
  expect(liveness.suspects).toEqual([OTHER]);
});

test.each([1, 2, 3, 10])(
  "a node is suspected a second after heartbeat %i, its last",
  async (count) => {
    const { clock, liveness, sendHeartbeats } = startMonitor();
    await sendHeartbeats(count);
    await clock.advance(999);
    expect(liveness.suspects).toEqual([]);
    await clock.advance(101);
    expect(liveness.suspects).toEqual([OTHER]);
  },
);

test.each([
  { silent: [OTHER], state: "down" },
  { silent: [OTHER, THIRD], state: "up" },
])("right after a verdict, one of $silent is $state", async ({ silent, state }) => {
  const { clock, liveness, monitor } = startMonitor();
  const host = { periodMs: 500, engineReported: { kind: "answers" } } as const;
  for (const nodeId of silent) liveness.sessionStarted(nodeId, host, clock.nowMs());
  await clock.advance(1_410);
  liveness.probed(OTHER, "unreachable", clock.nowMs());
  monitor.foundUnreachable();
  await clock.advance(0);
  expect(monitor.stateOf(OTHER)).toBe(state);
  await clock.advance(100);
  expect(monitor.stateOf(OTHER)).toBe("down");
});
