import { expect, test } from "vitest";

import { SECOND_NS } from "../../../shared/core/time.js";
import type { NetworkId, NodeId, TaskId } from "../../../shared/model/ids.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { BusyClock } from "../../../test/busy-clock.js";
import {
  sampleCluster,
  sampleNode,
  sampleService,
  sampleTask,
} from "../../../test/samples/objects.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { sampleNetwork } from "../../../test/store/samples.js";
import type { Change } from "../../store/core/change.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { NetworkStatePublisher } from "./network-state.js";

const [EDGE, INNER] = ["edge", "inner"] as [NodeId, NodeId];
const [T1, T2, T3] = ["task1", "task2", "task3"] as [TaskId, TaskId, TaskId];

/** A routed service with three tasks on `inner`, and a router on `edge`. */
async function world(graceSeconds = 10, clock = new ManualClock()) {
  const { store } = createMemoryStore({ clock });
  const apply = async (...changes: Change[]): Promise<void> => {
    await store.update((tx) => changes.forEach((change) => tx.apply(change)));
    await clock.advance(3);
  };
  const { revision, service } = sampleService({
    template: { ContainerSpec: { StopGracePeriod: graceSeconds * SECOND_NS } },
  });
  const frame = { ...service.frame, Labels: { "skep.route": "shop.test:80" } };
  await apply(
    { kind: "create-cluster", cluster: sampleCluster() },
    ...[EDGE, INNER].map((id): Change => ({ kind: "create-node", node: sampleNode({ id }) })),
    { kind: "create-service", service: { ...service, frame }, revision },
    { kind: "create-service", ...sampleService({ id: "router", name: ROUTER_SERVICE }) },
    { kind: "create-task", task: sampleTask({ service: "router", node: EDGE, slot: 0 }) },
    ...[1, 2, 3].map((slot): Change => {
      const addresses = [{ networkId: "net" as NetworkId, addresses: [`10.0.0.${slot}`] }];
      return { kind: "create-task", task: { ...sampleTask({ node: INNER, slot }), addresses } };
    }),
  );
  const stopped: TaskId[] = [];
  const session = {
    networksChanged: () => undefined,
    taskChanged: (id: TaskId) => stopped.push(id),
  };
  const sessions = new Map([[INNER, session]]);
  const lead = () => new NetworkStatePublisher({ store, clock, logger: testLogger, sessions });
  const stop = (...ids: TaskId[]) =>
    apply(...ids.map((taskId): Change => ({ kind: "want-task", taskId, desired: "shutdown" })));
  return { apply, clock, lead, stop, stopped, store };
}

test("only a busy task waits, until its requests end or their router is lost", async () => {
  const { lead, stop, stopped } = await world();
  const leader = lead();
  leader.applied(EDGE, 1, [T1, T2]);
  await stop(T1, T2, T3);
  expect(stopped).toEqual([T3]);
  leader.applied(EDGE, 1, [T1]);
  expect(stopped).toEqual([T3, T2]);
  leader.nodeDisconnected(EDGE);
  expect(stopped).toEqual([T3, T2, T1]);
});

test.each([
  ["for the grace period", 10, [T1], 10_000],
  ["for 30 s at most", 3_600, [T1], 30_000],
  ["briefly if no other task serves", 10, [T1, T2, T3], 2_000],
])("a request that never ends holds up the stop %s", async (_name, grace, ids, limitMs) => {
  const { clock, lead, stop, stopped } = await world(grace);
  lead().applied(EDGE, 1, ids);
  await stop(...ids);
  await clock.advance(limitMs - 1);
  expect(stopped).toEqual([]);
  await clock.advance(1);
  expect(stopped).toEqual(ids);
});

test("a new leader asks the routers before it stops a task", async () => {
  const { lead, stop, stopped, store } = await world();
  await stop(T1, T2);
  const leader = lead();
  expect(leader.drainingOn(INNER)).toEqual([T1, T2]);
  leader.applied(EDGE, store.committed.sequence, [T1]);
  expect(stopped).toEqual([T2]);
});

test("a new leader does not wait for the router of a host that is down", async () => {
  const { apply, lead, stop, stopped } = await world();
  await stop(T1);
  lead();
  expect(stopped).toEqual([]);
  await apply({ kind: "observe-node", nodeId: EDGE, status: sampleNode({ state: "down" }).status });
  expect(stopped).toEqual([T1]);
});

test("a new leader that must catch up first gives the routers their time afterwards", async () => {
  const { apply, clock, lead, stop, stopped } = await world(1, new BusyClock());
  const template = { Networks: [{ Target: "net" }] };
  await apply(
    { kind: "create-network", network: { ...sampleNetwork("net"), id: "net" as NetworkId } },
    ...Array.from({ length: 300 }, (_, at): Change => {
      return {
        kind: "create-service",
        ...sampleService({ id: `s${at}`, name: `s${at}`, template }),
      };
    }),
  );
  await stop(T1);
  const leader = lead();
  const inFirstSet: TaskId[] = [];
  leader.whenCurrent(() => inFirstSet.push(...leader.drainingOn(INNER)));
  await clock.advance(60_000);
  expect(inFirstSet).toEqual([T1]);
  expect(stopped).toEqual([T1]);
});
