/** What the loops of a leader do with a one-off task. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { notificationOf } from "../../manager/features/notifications/core/notification.js";
import { stalledDeployment } from "../../manager/features/notifications/core/stalled-deployment.js";
import { oneOffSpec } from "../../manager/features/one-off/core/one-off-spec.js";
import { showOneOff } from "../../manager/features/one-off/core/show-one-off.js";
import { haveStopped } from "../../manager/features/volumes/operations/core/steps/stop.js";
import { epochOf } from "../../manager/store/core/epoch.js";
import { findRecord } from "../../manager/store/records/core/read-records.js";
import {
  createRecord,
  removeRecord,
  updateRecord,
} from "../../manager/store/records/write-records.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { HOUR_MS, SECOND_MS } from "../../shared/core/time.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { ONE_OFF_LEASE } from "../../shared/model/lease.js";
import { isPlaced } from "../../shared/model/task.js";
import type { OneOffFacts } from "../../shared/records/one-off.js";
import { editSpec } from "./service-options.js";
import { VolumeWorld } from "./volume-world.js";

const ID = "oneoff" as ServiceId;

async function write({ world }: VolumeWorld, update: (tx: Transaction) => void): Promise<void> {
  await Promise.all([world.store.update(update), world.wait(SECOND_MS)]);
}

/** The service `db` has the volume `data` on n2. */
async function start(): Promise<VolumeWorld> {
  const cluster = await VolumeWorld.start({}, { data: { id: "a", slot: "db.1" } }, {});
  await cluster.create("db");
  return cluster;
}

function create(cluster: VolumeWorld, options = {}, Service = "cli"): Promise<void> {
  const { TaskTemplate = {} } = editSpec({}, { image: "v1", volume: "data", ...options });
  return write(cluster, (tx) => {
    const spec = oneOffSpec(tx.view, ID, { Service, TaskTemplate }, undefined);
    tx.apply(cluster.world.createChange(spec, ID));
    const facts = { epoch: epochOf(tx.view), slot: `${Service}.1`, renewals: 0 };
    createRecord(tx, { kind: "one-off", key: ID, facts });
  });
}

function change(cluster: VolumeWorld, facts: Partial<OneOffFacts>): Promise<void> {
  return write(cluster, (tx) => {
    const record = findRecord(tx.view, "one-off", ID);
    if (record !== undefined) updateRecord(tx, record, facts);
  });
}

function stateOf({ world: { view } }: VolumeWorld): string {
  const [service, record, [task]] = [
    view.service(ID),
    findRecord(view, "one-off", ID),
    view.tasksOfService(ID),
  ];
  if (service === undefined || record === undefined)
    return (service ?? record ?? task) ? "leaving" : "gone";
  const { Message, State } = showOneOff(view, service, record.facts);
  return `${State}: ${Message || (task?.nodeId ?? "")}`;
}

test("it starts on the current copy when its client says so, and changes no record", async () => {
  const cluster = await start();
  const before = cluster.volume();
  await create(cluster);
  await cluster.settle();
  expect(stateOf(cluster)).toBe("ready: n2");
  await change(cluster, { started: "attached" });
  expect(stateOf(cluster)).toBe("running: n2");
  expect(cluster.volume()).toEqual(before);
});

test("where replicas have their own volumes, it gets that of its slot", async () => {
  const disks = [3, 2, 1].map((slot) => ({ data: { id: `c${slot}`, slot: `db.${slot}` } }));
  const cluster = await VolumeWorld.start(...disks);
  await cluster.create("db", { replicas: "3" });
  await create(cluster, {}, "db");
  expect(stateOf(cluster)).toBe("ready: n3");
});

test.each<[string, object, (cluster: VolumeWorld) => Promise<unknown>, RegExp]>([
  ["is down", {}, (cluster) => cluster.setState("n2", "down"), /"data" is on node n2/],
  ["is excluded", { constraint: "id=n1" }, (cluster) => cluster.settle(), /"data" is on node n2/],
  [
    "is gone",
    {},
    (cluster) => cluster.backUp().then(() => cluster.removeNode("n2")),
    /skep backup restore/,
  ],
  [
    "has an earlier release",
    {},
    (cluster) =>
      cluster.report(
        "n2",
        { data: { id: "a", slot: "db.1" } },
        { Release: { Version: "0.3.0", StateFormat: 8 } },
      ),
    /without one-off tasks/,
  ],
])("it does not start empty if the volume's node %s", async (_name, options, prepare, reason) => {
  const cluster = await start();
  await prepare(cluster);
  await create(cluster, options);
  await cluster.settle();
  expect(stateOf(cluster)).toMatch(/^failed/);
  expect(stateOf(cluster)).toMatch(reason);
  expect(cluster.world.view.tasksOfService(ID)).toEqual([]);
});

test("it waits for the stop of an operation, and is ended by a later one", async () => {
  const cluster = await start();
  const volumes = ["data"];
  const request = { id: "o", operation: "backup", by: "user", startedAtMs: 0, step: "" } as const;
  const facts = {
    ...request,
    epoch: epochOf(cluster.world.view),
    named: volumes,
    volumes,
    stop: { holdId: "h", volumes },
  };
  await write(cluster, (tx) => createRecord(tx, { kind: "volume-operation", key: "o", facts }));
  await create(cluster);
  expect(stateOf(cluster)).toBe('waiting: stopped for the backup of volume "data"');
  await write(cluster, (tx) => removeRecord(tx, "volume-operation", "o"));
  await change(cluster, { started: "detached" });
  expect(stateOf(cluster)).toBe("running: n2");
  const later = { ...facts, stop: { holdId: "i", volumes } };
  await write(cluster, (tx) =>
    createRecord(tx, { kind: "volume-operation", key: "o", facts: later }),
  );
  expect(stateOf(cluster)).toBe('failed: stopped for the backup of volume "data"');
  expect(haveStopped(cluster.world.view, later.stop)).toBe(true);
});

test("it stays while its lease is renewed, and a new leader removes it afterwards", async () => {
  const cluster = await start();
  await create(cluster);
  for (const renewals of [1, 2, 3]) {
    await change(cluster, { renewals, started: "attached" });
    await cluster.world.wait(ONE_OFF_LEASE.durationMs / 2);
  }
  expect(stateOf(cluster)).toBe("running: n2");
  await cluster.world.changeLeader();
  await cluster.world.wait(ONE_OFF_LEASE.durationMs + SECOND_MS);
  expect(stateOf(cluster)).toBe("gone");
});

test("a detached one needs no lease, fails without a notification, and is kept for an hour", async () => {
  const cluster = await start();
  const { world } = cluster;
  await create(cluster);
  await change(cluster, { started: "detached" });
  await world.wait(2 * HOUR_MS);
  const { id } = world.view.tasksOfService(ID)[0]!;
  await Promise.all([world.hosts.end(id, 3), cluster.settle()]);
  const event = {
    type: "task",
    action: "failed",
    id,
    attributes: {},
    atMs: 0,
    related: { service: [], node: [] },
  } as const;
  expect(notificationOf(event, world.view)).toBeUndefined();
  expect(
    stalledDeployment(world.view.service(ID)!, world.view, world.clock.wallMs()),
  ).toBeUndefined();
  await world.wait(HOUR_MS / 2);
  expect(stateOf(cluster)).toContain("non-zero exit (3)");
  await world.wait(HOUR_MS / 2);
  expect(stateOf(cluster)).toBe("gone");
});

test("a restored state does not run it again", async () => {
  const cluster = await start();
  await create(cluster);
  await change(cluster, { started: "detached" });
  await cluster.newEpoch();
  await cluster.world.changeLeader();
  await cluster.settle();
  expect(stateOf(cluster)).toBe("gone");
});

const EVENTS: Record<string, (cluster: VolumeWorld) => Promise<void>> = {
  start: (cluster) => change(cluster, { started: "attached" }),
  election: ({ world }) => world.changeLeader(),
  down: (cluster) => cluster.setState("n1", "down"),
  up: (cluster) => cluster.setState("n1", "ready"),
  wait: (cluster) => cluster.settle(),
};

test("whatever happens, one task is placed, and nothing is left", async () => {
  const events = fc.array(fc.constantFrom(...Object.keys(EVENTS)));
  const property = fc.property(
    fc.constantFrom("v1", "crash", "missing"),
    events,
    async (image, names) => {
      const cluster = await VolumeWorld.start({});
      const placed = new Set<string>();
      cluster.world.store.watch((commit) => {
        for (const { after, type } of commit.events)
          if (type === "task" && after && isPlaced(after)) placed.add(after.id);
      });
      await create(cluster, { image, volume: "own-{{.Task.ID}}" });
      await cluster.join("n2", {});
      for (const name of [...names, "up"]) await EVENTS[name]?.(cluster);
      await cluster.world.wait(2 * ONE_OFF_LEASE.durationMs);
      expect([placed.size, stateOf(cluster)]).toEqual([1, "gone"]);
    },
  );
  await fc.assert(property, { numRuns: 30 });
});
