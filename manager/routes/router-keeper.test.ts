import { expect, test } from "vitest";

import { ROUTES_FORMAT } from "../../shared/model/router.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { sampleCluster, sampleService } from "../../test/samples/objects.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { createMemoryStore } from "../store/memory-store.js";
import { RouterKeeper } from "./router-keeper.js";

test("the first router raises the format of the state, so that no earlier release can lead", async () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const { service, revision } = sampleService();
  const frame = { ...service.frame, Labels: { "skep.route": "shop.test:80" } };
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster() });
    tx.apply({ kind: "create-service", service: { ...service, frame }, revision });
  });
  expect(store.stateFormat).toBe(1);
  const term = new AbortController();
  const keeper = new RouterKeeper({
    store,
    clock,
    random: seededRandom("keeper"),
    logger: testLogger,
  });
  const running = keeper.run(term);
  await clock.advance(100);
  term.abort();
  await running;
  expect(store.committed.serviceByName("skep-router")).toBeDefined();
  expect(store.stateFormat).toBe(ROUTES_FORMAT);
});
