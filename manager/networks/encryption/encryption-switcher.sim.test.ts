// Switches under elections, slow hosts, and hosts that go down and return.
import fc from "fast-check";
import { expect, test } from "vitest";

import { SECOND_MS } from "../../../shared/core/time.js";
import { switchOf } from "../../../shared/model/encryption-switch.js";
import { isEncrypted, type Network } from "../../../shared/model/network.js";
import { ENCRYPTION_PLUGIN, type Node } from "../../../shared/model/node.js";
import { type OverlayNetwork, usesIpsec } from "../../../shared/model/node-networks.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { sampleCluster, sampleNetwork } from "../../../test/store/samples.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { ownPart } from "../state/core/network-parts.js";
import { planSwitchStart, TRIAL_LIMIT_MS } from "./core/plan-switch.js";
import { EncryptionSwitcher } from "./encryption-switcher.js";

const NETWORK = sampleNetwork("shop", { subnets: [{ cidr: "10.1.0.0/24" }] });
const NODES: readonly Node[] = [1, 2, 3].map((number) => ({
  ...sampleNode({ id: `n${number}` }),
  gateways: [{ networkId: NETWORK.id, addresses: [`10.1.0.${number}`] }],
  description: {
    Engine: { Plugins: [{ Type: "Network", Name: ENCRYPTION_PLUGIN }] },
    Release: { SwitchesEncryption: true },
  },
}));

type HostState = Pick<OverlayNetwork, "accepts" | "encryption" | "switchStep">;

class World {
  readonly clock = new ManualClock();
  readonly store = createMemoryStore({ clock: this.clock }).store;
  /** What each host that is not down has in its kernel. */
  readonly applied = new Map<Node, HostState>(NODES.map((node) => [node, {}]));
  term = new AbortController();

  get network(): Network {
    return this.store.committed.network(NETWORK.id)!;
  }

  elect(): void {
    this.term.abort();
    this.term = new AbortController();
    const { clock, store } = this;
    void new EncryptionSwitcher({ clock, store, logger: testLogger }).run(this.term);
  }

  async beginSwitch(): Promise<void> {
    if (switchOf(this.network) !== undefined) return;
    const to = isEncrypted(this.network) ? "off" : "on";
    await this.store.update((tx) => tx.apply(planSwitchStart(tx.view, this.network, to)!));
  }

  /** The host applies the present state, also when it returns. */
  async follow(node: Node): Promise<void> {
    const state: HostState = ownPart(this.network, ["10.1.0.1"]) ?? {};
    this.applied.set(node, state);
    const steps = state.switchStep === undefined ? {} : { [NETWORK.id]: state.switchStep };
    const description = { ...node.description, Network: { Encryption: { Steps: steps } } };
    const status = { ...node.status, state: "ready" } as const;
    await this.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId: node.id, status, description }),
    );
  }

  async lose(node: Node): Promise<void> {
    this.applied.delete(node);
    const status = { ...node.status, state: "down" } as const;
    await this.store.update((tx) => tx.apply({ kind: "observe-node", nodeId: node.id, status }));
  }

  expectNoDrops(): void {
    for (const sender of this.applied.values())
      for (const receiver of this.applied.values())
        expect(receiver.accepts === "both" || receiver.encryption === sender.encryption).toBe(true);
  }
}

const anyNode = fc.constantFrom(...NODES);
const anyEvent = fc.oneof(
  { weight: 12, arbitrary: anyNode.map((node) => (world: World) => world.follow(node)) },
  { weight: 3, arbitrary: fc.constant((world: World) => world.beginSwitch()) },
  { weight: 1, arbitrary: anyNode.map((node) => (world: World) => world.lose(node)) },
  { weight: 1, arbitrary: fc.constant((world: World) => world.elect()) },
  { weight: 1, arbitrary: fc.constant((world: World) => world.clock.advance(TRIAL_LIMIT_MS)) },
);

test("no host drops what another one sends, and every switch ends", async () => {
  const property = fc.asyncProperty(fc.array(anyEvent, { minLength: 40 }), async (events) => {
    const world = new World();
    await world.store.update((tx) => {
      tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
      tx.apply({ kind: "create-network", network: NETWORK });
      for (const node of NODES) tx.apply({ kind: "create-node", node });
    });
    world.elect();
    for (const event of events) {
      await event(world);
      await world.clock.advance(SECOND_MS / 2);
      world.expectNoDrops();
    }
    for (let round = 0; round < 4; round++) {
      for (const node of NODES) await world.follow(node);
      await world.clock.advance(SECOND_MS);
    }
    expect(switchOf(world.network)).toBeUndefined();
    for (const state of world.applied.values())
      expect(usesIpsec(state)).toBe(isEncrypted(world.network));
    world.term.abort();
  });
  await fc.assert(property, { numRuns: 30 });
});
