import { expect, test } from "vitest";

import { FORMER_ROUTER_IMAGE, ROUTES_FORMAT } from "../../../shared/model/router.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { sampleCluster, sampleNode, sampleService } from "../../../test/samples/objects.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { runLoops } from "../../leader/loops/control-loop.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { Store } from "../../store/store.js";
import { routerKeeper } from "./router-keeper.js";

/** Runs the keeper in a cluster that gets its first route while a manager has release 0.3.0. */
async function routeBesideEarlierManager(): Promise<Store> {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const { service, revision } = sampleService();
  const frame = { ...service.frame, Labels: { "skep.route": "shop.test:80" } };
  const node = sampleNode({ release: { Version: "0.3.0", StateFormat: ROUTES_FORMAT } });
  const manager = { memberId: "1.0", address: "10.0.0.1:2377" };
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
    tx.apply({ kind: "create-node", node: { ...node, manager } });
    tx.apply({ kind: "create-service", service: { ...service, frame }, revision });
  });
  expect(store.stateFormat).toBe(1);
  const term = new AbortController();
  const context = { store, clock, random: seededRandom("keeper"), logger: testLogger };
  const running = runLoops([routerKeeper(context)], context, term.signal);
  await clock.advance(100);
  term.abort();
  await running;
  return store;
}

test("the first router raises the format of the state, so that no release without routes can lead", async () => {
  const store = await routeBesideEarlierManager();
  expect(store.committed.serviceByName("skep-router")).toBeDefined();
  expect(store.stateFormat).toBe(ROUTES_FORMAT);
});

test("the first router has the image of a manager that cannot store records", async () => {
  const { committed } = await routeBesideEarlierManager();
  const router = committed.serviceByName("skep-router")!;
  const revision = committed.revision(router.id, router.revision);
  expect(revision?.template.ContainerSpec?.Image).toBe(FORMER_ROUTER_IMAGE);
});
