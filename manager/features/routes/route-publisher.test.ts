import { expect, test } from "vitest";

import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { RouteTable } from "../../../shared/model/route-table.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import {
  sampleCluster,
  sampleNode,
  sampleService,
  sampleTask,
} from "../../../test/samples/objects.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { FeatureMemory } from "../../leader/core/feature-memory.js";
import type { Change } from "../../store/core/change.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { routersHealth } from "./core/healthy-routers.js";
import { ROUTERS } from "./memory.js";
import { publishRoutes, RoutePublisher } from "./route-publisher.js";
import { planRouter } from "./router-service.js";

function routed(id: string, routes: string): Change {
  const { service, revision } = sampleService({ id, name: id });
  const frame = { ...service.frame, Labels: { "skep.route": routes } };
  return { kind: "create-service", service: { ...service, frame }, revision };
}

/** `edge` has a router, `inner` a task of the service, and `old` a router that its release cannot drive. */
async function world() {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const tables = new Map<string, RouteTable>();
  const reported: string[] = [];
  const session = (id: string) => ({
    sendRoutes: (json: string) => void tables.set(id, JSON.parse(json) as RouteTable),
  });
  const sessions = new Map(["edge", "inner", "old"].map((id) => [id as NodeId, session(id)]));
  const publisher = new RoutePublisher({
    store,
    clock,
    logger: testLogger,
    sessions,
    onTraffic: (id) => reported.push(id),
  });
  const apply = async (...changes: Change[]): Promise<void> => {
    await store.update((tx) => changes.forEach((change) => tx.apply(change)));
    await clock.advance(2_000);
  };
  const node = (id: string, StateFormat: number): Change => ({
    kind: "create-node",
    node: sampleNode({ id, networkPlugins: ["overlay"], release: { StateFormat } }),
  });
  const task = (service: string, id: string): Change => ({
    kind: "create-task",
    task: sampleTask({ id, service, node: id, slot: 0 }),
  });
  await apply(
    { kind: "create-cluster", cluster: sampleCluster() },
    node("edge", 7),
    node("inner", 7),
    node("old", 6),
  );
  await apply(routed("web", "shop.test:80"));
  await apply(planRouter(store.committed, "router" as ServiceId, 0)!);
  await apply(task("router", "edge"), task("web", "inner"), task("router", "old"));
  return { apply, publisher, reported, store, tables };
}

test("only nodes with a router get the table, and only their reports count", async () => {
  const { publisher, reported, tables } = await world();
  expect([...tables.keys()]).toEqual(["edge"]);
  for (const id of ["edge", "inner"])
    publisher.reported(id as NodeId, { sequence: 1, problem: "", refused: [], traffic: [] });
  expect(reported).toEqual(["edge"]);
});

test("a route keeps the number of its first table while others change", async () => {
  const { apply, publisher, tables } = await world();
  const first = publisher.publishedAt("shop.test");
  await apply(routed("api", "api.test:80"));
  expect(publisher.publishedAt("shop.test")).toBe(first);
  expect(publisher.publishedAt("api.test")).toBe(tables.get("edge")?.sequence);
  expect(publisher.publishedAt("api.test")).toBeGreaterThan(first);
});

test("after a rollback that no check has seen, the older service keeps a route, and one without its secret is closed", async () => {
  const { apply, tables } = await world();
  await apply(routed("api", "shop.test:81 shop.test/admin:81,auth=gone"));
  expect(tables.get("edge")?.routes).toMatchObject([
    { path: "", serviceId: "web" },
    { path: "/admin", target: { kind: "closed" } },
  ]);
});

test("a router is unhealthy by its report, and from its order to stop, but still gets tables", async () => {
  const { apply, publisher, store, tables } = await world();
  const reason = () => routersHealth(store.committed, (id) => publisher.reportOf(id))[0]?.unhealthy;
  const report = { sequence: 1, problem: "", refused: [], traffic: [] };
  publisher.reported("edge" as NodeId, { ...report, unhealthy: "it is cut off" });
  expect(reason()).toBe("it is cut off");
  publisher.reported("edge" as NodeId, report); // as from an earlier release
  expect(reason()).toBeUndefined();
  await apply({ kind: "want-task", taskId: "edge" as TaskId, desired: "shutdown" });
  expect(reason()).toBe("it is about to stop");
  await apply(routed("api", "api.test:80"));
  expect(tables.get("edge")).toMatchObject({ routes: { length: 2 }, drainDelayMs: 20_000 });
});

test("a manager knows the reports of routers only until its term ends", () => {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const memory = new FeatureMemory();
  const publisher = publishRoutes(
    { store, clock, logger: testLogger, sessions: new Map() },
    memory,
  );
  expect(memory.find(ROUTERS)?.routes).toEqual([]);
  expect(new FeatureMemory().find(ROUTERS)).toBeUndefined();
  publisher.close();
  expect(memory.find(ROUTERS)).toBeUndefined();
});
