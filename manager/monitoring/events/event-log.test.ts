/** Which changes of the store are events, and what the events say. */
import { expect, test } from "vitest";

import { FEATURES } from "../../../node/features.js";
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import {
  createNode,
  createService,
  createTask,
  idOf,
  sampleCluster,
  sampleNetwork,
  sampleRevision,
  sampleService,
  sampleStatus,
} from "../../../test/store/samples.js";
import { change } from "../../../test/store/writes.js";
import type { Change } from "../../store/core/change.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { Store } from "../../store/store.js";
import { EventLog, EVENTS_KEPT } from "./event-log.js";

const WEB = idOf<ServiceId>("web");
const T1 = idOf<TaskId>("t1");
const T2 = idOf<TaskId>("t2");
const N1 = idOf<NodeId>("n1");
const N2 = idOf<NodeId>("n2");

interface LoggedStore {
  readonly log: EventLog;
  readonly store: Store;
  /** Applies a command. @returns its events as `type action name key=value …` */
  write(...changes: readonly Change[]): Promise<readonly string[]>;
}

function loggedStore(): LoggedStore {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const log = new EventLog({ store, clock, features: FEATURES });
  return {
    log,
    store,
    async write(...changes) {
      await clock.advance(1_000);
      const seen: string[] = [];
      const unfollow = log.follow({
        onEvents: (events) => {
          for (const { type, action, attributes } of events) {
            const { name = "", ...others } = attributes;
            const shown = Object.entries(others).map(([key, value]) => `${key}=${value}`);
            seen.push([type, action, name.replaceAll("z", ""), ...shown].join(" "));
          }
        },
        onEnd: () => undefined,
      });
      await change(store, ...changes);
      unfollow();
      return seen;
    },
  };
}

const described = (name: string): Change =>
  createNode(name, {
    description: { Hostname: `host-${name}` },
    status: { state: "ready", message: "", address: "" },
  });

const member = (memberId: string): Partial<Node> => ({ manager: { memberId, address: "" } });

const assign = (taskId: TaskId, nodeId: NodeId): Change => ({
  kind: "assign-task",
  taskId,
  nodeId,
  message: "assigned",
});

const observe = (taskId: TaskId, ...status: Parameters<typeof sampleStatus>): Change => ({
  kind: "observe-task",
  taskId,
  status: sampleStatus(...status),
});

test("services: Docker's actions and attributes", async () => {
  const { write } = loggedStore();
  expect(await write(createService("web"))).toEqual(["service create web"]);
  const update = {
    kind: "update-service",
    serviceId: WEB,
    frame: { Name: "web", Mode: { Replicated: { Replicas: 3 } } },
    revision: 1,
  } as const;
  expect(await write({ ...update, expectedVersion: 1 })).toEqual([
    "service update web replicas.new=3",
  ]);
  const scaled = { Name: "web", Mode: { Replicated: { Replicas: 5 } } };
  const newRevision = sampleRevision("web", 2);
  expect(
    await write({ ...update, frame: scaled, newRevision, revision: 2, expectedVersion: 2 }),
  ).toEqual([
    "service update web image.old=image:1 image.new=image:2 replicas.old=3 replicas.new=5",
  ]);
  const progress = { kind: "observe-update", serviceId: WEB, expectedVersion: 3 } as const;
  const updating = { state: "updating", message: "", startedAtMs: 0 } as const;
  expect(await write({ ...progress, update: updating })).toEqual([
    "service update web updatestate.new=updating",
  ]);
  const paused = { ...updating, state: "paused", message: "a task failed" } as const;
  expect(await write({ ...progress, update: paused })).toEqual([
    "service update web updatestate.old=updating updatestate.new=paused message=a task failed",
  ]);
  expect(await write({ kind: "allocate-service", serviceId: WEB })).toEqual([]);
  expect(await write({ kind: "remove-service", serviceId: WEB })).toEqual(["service remove web"]);
});

test("nodes and networks", async () => {
  const { write } = loggedStore();
  expect(await write(described("n1"))).toEqual(["node create host-n1"]);
  const status = { state: "down", message: "heartbeat failure", address: "" } as const;
  expect(await write({ kind: "observe-node", nodeId: N1, status })).toEqual([
    "node update host-n1 state.old=ready state.new=down message=heartbeat failure",
  ]);
  expect(
    await write({
      kind: "update-node",
      nodeId: N1,
      expectedVersion: 1,
      spec: { Role: "worker", Availability: "drain" },
    }),
  ).toEqual(["node update host-n1 availability.old=active availability.new=drain"]);
  expect(await write({ kind: "remove-node", nodeId: N1 })).toEqual(["node remove host-n1"]);
  const network = sampleNetwork("back");
  expect(await write({ kind: "create-network", network })).toEqual(["network create back"]);
  expect(await write({ kind: "remove-network", networkId: network.id })).toEqual([
    "network remove back",
  ]);
});

test("a change of the leader", async () => {
  const { log, write } = loggedStore();
  await write(createNode("n1", member("1.1")), createNode("n2", member("1.2")));
  const before = log.past().length;
  for (const leader of ["1.1", undefined, "1.1", undefined, "1.2"]) log.leaderChanged(leader);
  expect(log.past().slice(before)).toMatchObject([
    { id: N1, action: "update", attributes: { "leader.old": "true", "leader.new": "false" } },
    { id: N2, action: "update", attributes: { "leader.old": "false", "leader.new": "true" } },
  ]);
});

test("the life of a task, and its move to another node", async () => {
  const { write } = loggedStore();
  await write(createService("web"), described("n1"), described("n2"));
  expect(await write(createTask("t1", "web"))).toEqual([]);
  const stuck = sampleStatus("pending", { error: "no suitable node" });
  expect(await write({ kind: "observe-task", taskId: T1, status: stuck })).toEqual([
    "task pending web.1.t1 service=web error=no suitable node",
  ]);
  const worse = { ...stuck, error: "no suitable node (2 nodes down)" };
  expect(await write({ kind: "observe-task", taskId: T1, status: worse })).toEqual([]);
  expect(await write(assign(T1, N1))).toEqual([]);
  const on1 = "web.1.t1 service=web node=host-n1";
  expect(await write(observe(T1, "running"))).toEqual([`task started ${on1}`]);
  const failure = {
    error: "task: non-zero exit (3)",
    container: { containerId: "c", pid: 0, exitCode: 3 },
  };
  expect(await write(observe(T1, "failed", failure))).toEqual([
    `task failed ${on1} exitCode=3 error=task: non-zero exit (3)`,
  ]);
  const replace: Change = { kind: "want-task", taskId: T1, desired: "shutdown" };
  await write(replace, createTask("t2", "web"));
  expect(await write(assign(T2, N2))).toEqual([
    "task moved web.1.t2 service=web node=host-n2 node.old=host-n1 node.new=host-n2 reason=previous task failed: task: non-zero exit (3)",
  ]);
  await write(observe(T2, "running"), { kind: "want-task", taskId: T2, desired: "shutdown" });
  // The service is removed before its tasks have stopped.
  await write({ kind: "remove-service", serviceId: WEB });
  expect(await write(observe(T2, "shutdown"))).toEqual([
    "task stopped web.1.t2 service=web node=host-n2",
  ]);
});

test("the reason of a move is that of the moment", async () => {
  const { write } = loggedStore();
  await write(createService("web"), described("n1"), described("n2"), createTask("t1", "web"));
  await write(assign(T1, N1));
  await write(observe(T1, "running"));
  const down = { state: "down", message: "heartbeat failure", address: "" } as const;
  await write({ kind: "observe-node", nodeId: N1, status: down });
  await write({ kind: "want-task", taskId: T1, desired: "shutdown" }, createTask("t2", "web"));
  expect(await write(assign(T2, N2))).toEqual([
    expect.stringMatching(/^task moved .* reason=replaces a task on host-n1, which was down$/),
  ]);
});

test("a task with a health check", async () => {
  const { write } = loggedStore();
  const revision = sampleRevision("web");
  const ContainerSpec = { Image: "web:1", Healthcheck: { Test: ["CMD", "true"] } };
  await write(
    {
      kind: "create-service",
      service: sampleService("web"),
      revision: { ...revision, template: { ContainerSpec } },
    },
    described("n1"),
    createTask("t1", "web"),
  );
  await write(assign(T1, N1));
  const container = { containerId: "c", pid: 7 };
  const actions = async (...changes: readonly Change[]): Promise<readonly string[]> =>
    (await write(...changes)).map((line) => line.split(" ")[1] ?? "");
  expect(await actions(observe(T1, "starting", { container }))).toEqual([]);
  expect(await actions(observe(T1, "running", { container }))).toEqual(["started", "healthy"]);
  const unhealthy = { ...container, isUnhealthy: true } as const;
  expect(await actions(observe(T1, "running", { container: unhealthy }))).toEqual(["unhealthy"]);
  expect(await actions(observe(T1, "running", { container }))).toEqual(["healthy"]);
});

test("the state that a new manager receives is no event", async () => {
  const [old, joined] = [loggedStore(), loggedStore()];
  await old.write({ kind: "create-cluster", cluster: sampleCluster() }, createService("web"));
  await joined.store.restore(old.store.snapshot().chunks);
  expect(joined.log.past()).toEqual([]);
  expect(await joined.write(createService("db"))).toEqual(["service create db"]);
});

test("the newest events are kept", async () => {
  const { log, write } = loggedStore();
  await write(createNode("n1", member("1.1")), createNode("n2", member("1.2")));
  // Each change of the leader is an event of two nodes.
  for (let changes = 0; changes <= EVENTS_KEPT; changes++)
    log.leaderChanged(changes % 2 === 0 ? "1.1" : "1.2");
  const kept = log.past();
  expect(kept).toHaveLength(EVENTS_KEPT);
  expect(kept.some(({ action }) => action === "create")).toBe(false);
  expect(kept.at(-1)).toMatchObject({ id: N1, attributes: { "leader.new": "true" } });
});
