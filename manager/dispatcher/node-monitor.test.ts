import { expect, test } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { createMemoryStore } from "../store/memory-store.js";
import { NodeMonitor, type NodeMonitorOptions } from "./node-monitor.js";

const [OWN, OTHER] = ["own", "other"] as [NodeId, NodeId];

test("the leader's own agent sends fewer heartbeats", () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const options: Partial<NodeMonitorOptions> = { clock, store, ownAgent: OWN };
  const monitor = new NodeMonitor(options as NodeMonitorOptions);
  expect([OWN, OTHER].map((id) => monitor.heartbeatPeriodMs(id))).toEqual([2_000, 500]);
});
