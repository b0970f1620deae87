import { expect, test } from "vitest";

import { ManualClock } from "../../../../../shared/ports/manual-clock.js";
import { sampleNode, sampleService, sampleTask } from "../../../../../test/samples/objects.js";
import { createMemoryStore } from "../../../../store/memory-store.js";
import type { RuleInput } from "../finding.js";
import { describeFailingTasks } from "./failing-tasks.js";
import { serviceRuleInput } from "./service-causes.js";
import { slotFaults } from "./slot-faults.js";

test("a task that is being stopped is no ready replica", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { revision, service } = sampleService({ id: "web", name: "web", replicas: 1 });
  const place = { service: "web", slot: 1, node: "node1" };
  await store.update((tx) => {
    tx.apply({ kind: "create-node", node: sampleNode({ id: "node1" }) });
    tx.apply({ kind: "create-service", service, revision });
    const old = sampleTask({ ...place, id: "old", desired: "shutdown", state: "running" });
    tx.apply({ kind: "create-task", task: old });
    tx.apply({ kind: "create-task", task: sampleTask({ ...place, id: "new", state: "assigned" }) });
  });
  const input = serviceRuleInput({ view: store.committed, nowMs: 0 } as RuleInput);

  const finding = describeFailingTasks(input, service, slotFaults(input, service));

  expect(finding?.cause).toContain("has 0 of 1 replicas ready");
  expect(finding?.severity).toBe("critical");
});
