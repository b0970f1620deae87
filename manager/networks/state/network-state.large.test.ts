import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { BusyClock } from "../../../test/busy-clock.js";
import {
  sampleCluster,
  sampleNode,
  sampleService,
  sampleTask,
} from "../../../test/samples/objects.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { sampleNetwork } from "../../../test/store/samples.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { NetworkStatePublisher } from "./network-state.js";

const SERVICES = 250;
const [WATCHER, HOST] = ["watcher", "host"] as [NodeId, NodeId];

/** `host` has a task of each service, on a network that `watcher` serves too. */
async function newLeader() {
  const clock = new BusyClock();
  const { store } = createMemoryStore({ clock });
  const network = sampleNetwork("front", { subnets: [{ cidr: "10.9.0.0/16" }] });
  const at = (address: string) => [{ networkId: network.id, addresses: [address] }];
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
    tx.apply({ kind: "create-network", network });
    for (const [number, id] of [WATCHER, HOST].entries()) {
      const node = sampleNode({ id, networkPlugins: ["overlay"] });
      tx.apply({ kind: "create-node", node: { ...node, gateways: at(`10.9.1.${number + 1}`) } });
    }
    for (let number = 1; number <= SERVICES; number++) {
      const id = `service${number}`;
      const task = sampleTask({ id: `task${number}`, service: id, node: HOST, state: "running" });
      tx.apply({ kind: "create-service", ...sampleService({ id, name: id }) });
      tx.apply({ kind: "create-task", task: { ...task, addresses: at(`10.9.0.${number}`) } });
    }
  });
  const seen: unknown[] = [];
  const session = { networksChanged: () => seen.push("changed"), taskChanged: () => undefined };
  const sessions = new Map([[WATCHER, session]]);
  const publisher = new NetworkStatePublisher({ store, clock, logger: testLogger, sessions });
  const ask = (): void => {
    clock.after(0, () => seen.push("other work"));
    publisher.whenCurrent(() => {
      const { endpoints } = publisher.of(WATCHER)!.networks[0]!;
      seen.push(endpoints.filter(({ state }) => state === "serving").length);
    });
  };
  return { ask, clock, publisher, seen, store };
}

test("a new leader lets other work through while it computes the state of the networks", async () => {
  const { ask, clock, seen } = await newLeader();
  ask();
  await clock.advance(60_000);
  expect(seen).toEqual(["other work", "changed", SERVICES]);
});

test("so does a leader whose lost node had tasks of many services", async () => {
  const { ask, clock, seen, store } = await newLeader();
  await clock.advance(60_000);
  const { status } = sampleNode({ state: "down" });
  await store.update((tx) => tx.apply({ kind: "observe-node", nodeId: HOST, status }));
  ask();
  await clock.advance(60_000);
  expect(seen).toEqual(["changed", "other work", "changed", 0]);
});

test("the work ends with the term", async () => {
  const { ask, clock, publisher, seen } = await newLeader();
  ask();
  publisher.close();
  await clock.advance(60_000);
  expect(seen).toEqual(["other work"]);
});
