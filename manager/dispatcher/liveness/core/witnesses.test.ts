import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { CHECK_PERIOD_MS } from "./liveness.js";
import { type ProbedNode, Witnesses } from "./witnesses.js";

const node = (name: string): ProbedNode => ({
  nodeId: name as NodeId,
  address: `${name}:2377`,
  role: "worker",
});

test("300 silent nodes are each probed every two seconds, a few at a time", () => {
  const witnesses = new Witnesses();
  const silent = Array.from({ length: 300 }, (_, n) => node(`silent${n}`));
  for (const fromMs of [0, 2_000, 4_000]) {
    const probed = new Set<NodeId>();
    for (let ms = 0; ms < 2_000; ms += CHECK_PERIOD_MS) {
      const orders = witnesses.plan(silent, [node("witness")], fromMs + ms);
      expect(orders.length).toBeLessThanOrEqual(16);
      for (const { probe } of orders) probed.add(probe.nodeId);
    }
    expect(probed.size).toBe(silent.length);
  }
});
