import { expect, test } from "vitest";

import type { Node } from "../../../../../shared/model/node.js";
import { createNode, createService, createTask } from "../../../../../test/store/samples.js";
import { change, newStore } from "../../../../../test/store/writes.js";
import { findFailingServices } from "./services.js";

const READY = { state: "ready", message: "", address: "" } as const;

async function findingOfPendingTask(nodes: Readonly<Record<string, Partial<Node>>>) {
  const { store } = newStore();
  for (const [name, { description, ...others }] of Object.entries(nodes)) {
    const node = { status: READY, description: { Hostname: name, ...description }, ...others };
    await change(store, createNode(name, node));
  }
  const status = { state: "pending", atMs: 0, message: "", error: "no suitable node" } as const;
  await change(store, createService("web"), createTask("task", "web", { status }));
  return findFailingServices({ view: store.committed, nowMs: 0, absentManagers: new Map() })[0];
}

// With a cause for each healthy node, the rules took seconds for a thousand services that start.
test("healthy nodes are no possible causes of a pending task", async () => {
  const finding = await findingOfPendingTask({ host1: {}, host2: {} });
  expect(finding).toMatchObject({ kind: "service.replicas", causedBy: [] });
});

test("a pending task may wait because a node is down, or has a network fault", async () => {
  const Fault = { Cause: "cannot apply its networks", Remedy: "Repair it." };
  const finding = await findingOfPendingTask({
    healthy: {},
    faulty: { description: { Network: { Fault } } },
    lost: { status: { ...READY, state: "down" } },
  });
  expect(finding?.causedBy).toEqual(["node.down/lost", "node.network/faulty"]);
});
