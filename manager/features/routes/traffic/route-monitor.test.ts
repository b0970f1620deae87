import { expect, onTestFinished, test } from "vitest";

import { FEATURES } from "../../../../node/features.js";
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { RouterReport } from "../../../../shared/model/route-table.js";
import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import {
  sampleCluster,
  sampleNode,
  sampleService,
  sampleTask,
} from "../../../../test/samples/objects.js";
import { testLogger } from "../../../../test/setup/bug-watch.js";
import { runLoops } from "../../../leader/loops/control-loop.js";
import { EventLog } from "../../../monitoring/events/event-log.js";
import type { Change } from "../../../store/core/change.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import { createRecord, removeRecord } from "../../../store/records/write-records.js";
import { NotificationLog } from "../../notifications/notification-log.js";
import { routeHealthMetrics } from "../monitoring/core/route-health-metrics.js";
import { RoutePublisher } from "../route-publisher.js";
import { planRouter } from "../router-service.js";
import { showRoutes } from "../show-routes.js";
import { routeMonitor } from "./route-monitor.js";

const NODE = sampleNode({ networkPlugins: ["overlay"], release: { StateFormat: 9 } });
const { revision, service } = sampleService({ id: "web" });
const NO_TASK = "Route a.test and 1 more of web failed: no task is ready";
const ERRORS =
  "Route a.test of web failed: most of its recent requests got a status of 500 or above";
const RECOVERED = "Route a.test of web recovered";

const frameOf = (Replicas: number, routes = "a.test:80 b.test:80") => ({
  ...service.frame,
  Mode: { Replicated: { Replicas } },
  Labels: { "skep.route": routes },
});
const change = (replicas: number, routes?: string): Change => ({
  kind: "update-service",
  serviceId: service.id,
  revision: 1,
  frame: frameOf(replicas, routes),
});
const start = (name: string, id = `next-${name}`): Change => ({
  kind: "create-task",
  task: sampleTask({ id, service: name, node: NODE.id, state: "running" }),
});
const stop = (id: string): Change => ({
  kind: "want-task",
  desired: "shutdown",
  taskId: id as TaskId,
});
const answered = (requests: number, errors: number) => ({
  routeTraffic: [{ address: "a.test", requests, errors, latencies: [0, requests] }],
});

async function world(running = ["router", "web"], more: Partial<typeof service> = {}) {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const options = { store, clock, logger: testLogger, sessions: new Map() };
  const log = new NotificationLog(new EventLog({ store, clock, features: FEATURES }), store, clock);
  const apply = (...changes: Change[]) =>
    store.update((tx) => changes.forEach((one) => tx.apply(one)));
  await apply(
    { kind: "create-cluster", cluster: sampleCluster() },
    { kind: "create-node", node: NODE },
    { kind: "create-service", service: { ...service, frame: frameOf(1), ...more }, revision },
  );
  await apply(
    planRouter(store.committed, "router" as ServiceId, 0)!,
    ...running.map((name) => start(name, name)),
  );
  let term = new AbortController();
  let publisher: RoutePublisher;
  const elect = (): void => {
    term.abort();
    term = new AbortController();
    publisher = new RoutePublisher(options);
    void runLoops([routeMonitor({ ...options, routers: () => publisher })], options, term.signal);
  };
  onTestFinished(() => term.abort());
  let seen = 0;
  /** The router repeats the report every 5 s. @returns the new notifications */
  const pass = async (seconds: number, report?: Partial<RouterReport>): Promise<string[]> => {
    for (let passed = 0; passed < seconds; passed += 5) {
      if (report)
        publisher.reported(NODE.id, {
          sequence: 1e9,
          problem: "",
          refused: [],
          traffic: [],
          ...report,
        });
      await clock.advance(5_000);
    }
    const added = log.after({ sequence: 0 }).slice(seen);
    seen += added.length;
    return added.map(({ message }) => message);
  };
  elect();
  await pass(10);
  return {
    apply,
    elect,
    pass,
    store,
    shown: () => showRoutes(store.committed, publisher, 0).Routes[0],
  };
}

test("an outage and its end are each reported once, whichever manager leads", async () => {
  const { apply, elect, pass, store } = await world();
  await apply(stop("web"));
  expect(await pass(30)).toEqual([]);
  expect(await pass(5)).toEqual([NO_TASK]);
  const { sequence } = store.committed;
  elect();
  expect(await pass(100, answered(9, 9))).toEqual([]);
  expect(store.committed.sequence).toBe(sequence);
  await apply(start("web"));
  elect();
  expect(await pass(100)).toEqual(["Route a.test and 1 more of web recovered"]);
});

test("a route in maintenance does not fail, and is watched again afterwards", async () => {
  const { apply, pass, shown, store } = await world();
  const facts = { addresses: ["a.test", "b.test"], retryAfterS: 60, allowed: [] };
  await store.update((tx) => createRecord(tx, { kind: "route-maintenance", key: "1", facts }));
  await apply(stop("web"));
  expect(await pass(100, answered(9, 9))).toEqual([]);
  expect(shown()?.Problems).toContainEqual(expect.stringContaining("ignores the maintenance"));
  await store.update((tx) => removeRecord(tx, "route-maintenance", "1"));
  expect(await pass(40)).toEqual([NO_TASK]);
});

test("a first deployment, a scale to zero and the next start are no failures", async () => {
  const { apply, pass } = await world([]);
  for (const changes of [
    [],
    [start("router")],
    [start("web")],
    [change(0), stop("next-web")],
    [change(1)],
  ]) {
    await apply(...changes);
    expect(await pass(60)).toEqual([]);
  }
});

test("an update may leave a route without a task for five minutes", async () => {
  const update = { state: "updating", startedAtMs: 0, message: "" } as const;
  const { apply, pass } = await world(undefined, { update });
  await apply(stop("web"));
  expect(await pass(290, answered(9, 9))).toEqual([]);
  await apply(start("web"));
  expect([await pass(5, answered(9, 9)), await pass(60)]).toEqual([[], []]);
  await apply(stop("next-web"));
  expect(await pass(305)).toEqual([NO_TASK]);
});

test("a burst of errors, single errors and a minority of errors are no failures", async () => {
  const { pass } = await world();
  for (const errors of [1_000, 1, 1])
    expect([await pass(5, answered(errors, errors)), await pass(60)]).toEqual([[], []]);
  expect(await pass(100, answered(10, 5))).toEqual([]);
});

test("a quiet route fails by its errors, and only good answers end that", async () => {
  const { elect, pass, shown, store } = await world();
  for (let count = 0; count < 4; count++)
    expect([await pass(5, answered(1, 1)), await pass(60)]).toEqual([[], []]);
  expect(await pass(5, answered(1, 1))).toEqual([ERRORS]);
  expect(shown()?.Problems.join()).toContain("status of 500");
  const [metric] = routeHealthMetrics({ view: store.committed });
  expect(metric?.samples.map(({ value }) => value)).toEqual([1, 0]);
  elect();
  expect([await pass(100), await pass(100, answered(10, 4))]).toEqual([[], []]);
  expect([await pass(5, answered(1, 0)), await pass(30)]).toEqual([[], [RECOVERED]]);
});

test("a refusal lasts until a router reports its end", async () => {
  const { elect, pass } = await world();
  const refused = [{ address: "a.test", problem: "its directives" }];
  expect(await pass(60, { refused })).toEqual([
    "Route a.test of web failed: Caddy refuses its directives",
  ]);
  elect();
  expect([await pass(60), await pass(60, {})]).toEqual([[], [RECOVERED]]);
});

test("routes fail without a router, and one that is removed does not recover", async () => {
  const { apply, pass, store } = await world();
  await apply(stop("router"));
  expect(await pass(60)).toEqual(["Route a.test and 1 more of web failed: no router is running"]);
  await apply(change(1, "a.test:80"), start("router"));
  expect(await pass(60)).toEqual([RECOVERED]);
  await apply(change(1, ""));
  expect([await pass(60), store.committed.records()]).toEqual([[], []]);
});

test("a route shows the requests of the last minute", async () => {
  const { pass, shown } = await world();
  await pass(100, answered(10, 1));
  expect(shown()?.Traffic).toEqual({
    Seconds: 60,
    Requests: 120,
    Errors: 12,
    P50: 1_500_000,
    P95: 1_950_000,
  });
  await pass(60);
  expect(shown()?.Traffic).toEqual({ Seconds: 60, Requests: 0, Errors: 0 });
});
