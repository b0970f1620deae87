import { expect, test } from "vitest";

import type { NodeId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { createMemoryStore } from "../store/memory-store.js";
import { Liveness } from "./core/liveness.js";
import { NodeMonitor, type NodeMonitorOptions } from "./node-monitor.js";

const [OWN, OTHER] = ["own", "other"] as [NodeId, NodeId];

test.each([
  [0, [2_000, 500]],
  [99, [2_000, 500]],
  [100, [3_000, 3_000]],
])(
  "with %d nodes yet to connect, the own agent and others have the periods %j",
  (awaited, periodsMs) => {
    const clock = new ManualClock();
    const liveness = new Liveness(0);
    for (let n = 0; n < awaited; n++)
      liveness.expect(
        String(n) as NodeId,
        { state: "ready", periodMs: 500, expectedSessions: awaited },
        0,
      );
    const { store } = createMemoryStore({ clock });
    const options: Partial<NodeMonitorOptions> = { clock, liveness, store, ownAgent: OWN };
    const monitor = new NodeMonitor(options as NodeMonitorOptions);
    expect([OWN, OTHER].map((id) => monitor.heartbeatPeriodMs(id))).toEqual(periodsMs);
  },
);
