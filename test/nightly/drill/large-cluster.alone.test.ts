// A prediction for a large cluster leaves the manager time for its other work.
import { monitorEventLoopDelay } from "node:perf_hooks";

import { expect, test } from "vitest";

import type { Loss } from "../../../shared/docker-api/drill.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { sampleTask } from "../../samples/objects.js";
import { ApiFixture } from "../../setup/api-fixture.js";
import { expectLatency } from "../../setup/tier.js";

const [NODES, SERVICES, REPLICAS, LOST] = [1_000, 200, 500, 20];

test("100,000 tasks on 1,000 nodes", { timeout: 300_000 }, async () => {
  await using api = await ApiFixture.start();
  const nodes: NodeId[] = [];
  for (let at = 0; at < NODES; at++) nodes.push(await api.addNode(`n${at}`));
  const names = { memberId: "1", nodeId: api.managerId, hostname: "", address: "" };
  api.members.push({ ...names, role: "leader", reachability: "reachable" });
  for (let at = 0; at < SERVICES; at++) {
    const service = await api.create(`s${at}`, { Mode: { Replicated: { Replicas: REPLICAS } } });
    await api.store.update((tx) => {
      for (let slot = 1; slot <= REPLICAS; slot++) {
        const node = nodes[(at * REPLICAS + slot) % NODES]!;
        const task = sampleTask({
          id: `${slot}-${service}`,
          service,
          slot,
          node,
          state: "running",
        });
        tx.apply({ kind: "create-task", task });
      }
    });
  }

  const delays = monitorEventLoopDelay({ resolution: 5 });
  const startedMs = performance.now();
  delays.enable();
  const query = nodes.slice(0, LOST).map((id) => `node=${id}`);
  const predicted = api.get(`/skep/v1/drill?${query.join("&")}`);
  const first = await Promise.race([predicted, api.create("meanwhile")]);
  const losses = (await predicted).json as Loss[];
  delays.disable();
  const [tookMs, pauseMs] = [performance.now() - startedMs, delays.max / 1e6];
  console.log(`${Math.round(tookMs / LOST)} ms per node; longest pause ${Math.round(pauseMs)} ms`);

  expect(first, "the id of the service").toBeTypeOf("string");
  const moves = losses.flatMap(({ Tasks }) => Tasks).filter(({ Outcome }) => Outcome === "moves");
  expect(moves).toHaveLength((LOST * SERVICES * REPLICAS) / NODES);
  expect((await api.get("/skep/v1/drill/stacks")).json).toMatchObject({
    Stacks: [{ Verdict: "unchecked", Losses: [`${NODES + 1} more hosts`] }],
  });
  expectLatency(pauseMs, 400, "the longest pause of the event loop");
});
