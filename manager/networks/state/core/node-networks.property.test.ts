import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import type { NetworkId, NodeId } from "../../../../shared/model/ids.js";
import { ENCRYPTION_PLUGIN, encryptionProblem } from "../../../../shared/model/node.js";
import { type NodeNetworks, withoutOwnPeers } from "../../../../shared/model/node-networks.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import { newSimulation, ordinaryStep, type Step } from "../../../../test/allocation-steps.js";
import { sampleNode, sampleService } from "../../../../test/samples/objects.js";
import { byTier } from "../../../../test/setup/tier.js";
import { idOf, sampleAttachment } from "../../../../test/store/samples.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { NodeNetworksIndex } from "./node-networks.js";

const steps = fc.array(ordinaryStep, { minLength: 20, maxLength: 120 });

/** A node has a container on the encrypted network. */
const encrypted: readonly Step[] = [
  (world) => {
    const node = sampleNode({ id: "n1", networkPlugins: ["overlay", ENCRYPTION_PLUGIN] });
    world.apply({ kind: "create-node", node });
    const networks = [{ networkId: idOf<NetworkId>("w2"), aliases: [], wanted: [] }];
    const attachment = sampleAttachment("a1", { nodeId: node.id, networks });
    world.apply({ kind: "put-attachment", attachment });
  },
  (world) => world.allocateAll(),
];

function indexOf(view: StoreView): NodeNetworksIndex {
  const index = new NodeNetworksIndex(view);
  index.update(view);
  return index;
}

/** Applies the steps and settles the index after each one. */
function follow(all: readonly Step[], check: (view: StoreView, index: NodeNetworksIndex) => void) {
  const events: StoreEvent[] = [];
  const world = newSimulation((event) => void events.push(event));
  const index = indexOf(world.view);
  for (const step of all) {
    step(world);
    const before = networksByNode(world.view, index);
    for (const event of events.splice(0)) index.observe(event, world.view);
    const changed = index.update(world.view);
    for (const [nodeId, networks] of networksByNode(world.view, index)) {
      // An unchanged node keeps the same object.
      if (!changed.has(nodeId)) expect(networks).toBe(before.get(nodeId));
      else expect(networks).not.toEqual(before.get(nodeId));
    }
    check(world.view, index);
  }
}

function networksByNode(view: StoreView, index: NodeNetworksIndex) {
  return new Map(view.nodes().map(({ id }) => [id, index.of(id)]));
}

test("only a cluster with a router sends its nodes which peers are down", () => {
  const [a, b] = ["a", "b"] as [NodeId, NodeId];
  const router = sampleService({ id: "router", name: ROUTER_SERVICE });
  const all: Step[] = [
    (world) => {
      for (const id of [a, b])
        world.apply({ kind: "create-node", node: sampleNode({ id, networkPlugins: ["overlay"] }) });
      world.allocateAll();
    },
    (world) => {
      const status = { ...world.view.node(b)!.status, state: "down" } as const;
      world.apply({ kind: "observe-node", nodeId: b, status });
    },
    (world) => world.apply({ kind: "create-service", ...router }),
    (world) => world.apply({ kind: "remove-service", serviceId: router.service.id }),
  ];
  const events: StoreEvent[] = [];
  const world = newSimulation((event) => void events.push(event));
  const index = indexOf(world.view);
  const seen = all.map((step) => {
    step(world);
    for (const event of events.splice(0)) index.observe(event, world.view);
    index.update(world.view);
    return withoutOwnPeers(index.of(a)!).networks[0]!.peers[0]!.node;
  });
  expect(seen).toEqual([undefined, undefined, "down", undefined]);
});

describe("the network state of the nodes, after any sequence of changes", () => {
  test("equals a state computed from scratch", async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        follow(all, (view, index) => {
          const fresh = indexOf(view);
          for (const { id } of view.nodes()) expect(index.of(id)).toEqual(fresh.of(id));
        });
      }),
      { numRuns: byTier({ gate: 20, release: 100 }) },
    );
  });

  test("equals it too if they occur while it catches up", async () => {
    await fc.assert(
      fc.property(steps, steps, (before, meanwhile) => {
        const events: StoreEvent[] = [];
        const world = newSimulation((event) => void events.push(event));
        for (const step of before) step(world);
        const [index, left] = [new NodeNetworksIndex(world.view), [...meanwhile]];
        for (const _ of index.catchUp(world.view)) {
          events.length = 0;
          left.shift()?.(world);
          for (const event of events) index.observe(event, world.view);
        }
        index.update(world.view);
        const fresh = indexOf(world.view);
        for (const { id } of world.view.nodes()) expect(index.of(id)).toEqual(fresh.of(id));
      }),
      { numRuns: byTier({ gate: 40, release: 400 }) },
    );
  });

  test("lists the node among the peers of each of its networks, and only the node is taken out", async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        follow(all, (view, index) => {
          for (const { id } of view.nodes()) {
            const state = index.of(id);
            const others = state?.networks.map(({ peers }) =>
              peers.filter(({ nodeId }) => nodeId !== id),
            );
            expect(state && withoutOwnPeers(state).networks.map(({ peers }) => peers)).toEqual(
              others,
            );
          }
        });
      }),
      { numRuns: byTier({ gate: 20, release: 100 }) },
    );
  });

  test("contains only the node's networks, and routes only to serving tasks", async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        follow(all, (view, index) => {
          for (const { id, gateways = [] } of view.nodes()) {
            const networks = index.of(id);
            if (networks === undefined) continue;
            const served = gateways.map(({ networkId }) => networkId as string);
            for (const { networkId } of networks.networks) expect(served).toContain(networkId);
            for (const address of backendsOf(networks))
              expect(isServedBy(view, address)).toBe(true);
          }
        });
      }),
      { numRuns: byTier({ gate: 20, release: 100 }) },
    );
  });

  test("contains the keys if the node is on an encrypted network, and then encrypts it", async () => {
    let encrypting = 0;
    await fc.assert(
      fc.property(steps, (all) => {
        follow([...encrypted, ...all], (view, index) => {
          const keys = view.cluster()?.networkKeys ?? [];
          for (const node of view.nodes()) {
            const networks = index.of(node.id);
            const encrypted = networks?.networks.filter(({ encryption }) => encryption === "esp");
            const names = encrypted?.map(({ name }) => name) ?? [];
            expect(names).toEqual(names.length === 0 ? [] : ["w2"]);
            expect(networks?.keys).toEqual(names.length === 0 ? undefined : keys);
            if (names.length === 0) continue;
            expect(encryptionProblem(node)).toBeUndefined();
            encrypting++;
          }
        });
      }),
      { numRuns: byTier({ gate: 20, release: 100 }) },
    );
    expect(encrypting).toBeGreaterThan(0);
  });
});

function backendsOf({ networks, ports }: NodeNetworks): string[] {
  return [
    ...networks.flatMap(({ services }) => services.flatMap(({ backends }) => backends)),
    ...ports.flatMap(({ backends }) => backends.map(({ address }) => address)),
  ];
}

function isServedBy(view: StoreView, address: string): boolean {
  return view
    .tasks()
    .some(
      ({ addresses = [], desired, nodeId, status }) =>
        addresses.some((one) => one.addresses.includes(address)) &&
        !isTerminal(status.state) &&
        status.state === "running" &&
        (desired === "running" || desired === "complete") &&
        nodeId !== undefined &&
        view.node(nodeId)?.status.state !== "down",
    );
}
