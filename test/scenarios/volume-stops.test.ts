/** What the loops of a leader do with the tasks of a volume that an operation stops. */
import { expect, test } from "vitest";

import { haveStopped } from "../../manager/features/volumes/operations/core/steps/stop.js";
import { putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import { endpointsOfService } from "../../manager/networks/state/core/service-endpoints.js";
import { describeStop } from "../../manager/orchestration/orchestrator/core/stop-slot.js";
import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import { holdsByNode } from "../../manager/scheduling/volumes/core/volume-stops.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { BACKUP_HELPER_LABEL } from "../../shared/model/backup.js";
import { isTerminal } from "../../shared/model/task-state.js";
import { editSpec } from "./service-options.js";
import { end, NETWORK, report, startWith, stop, write } from "./stopped-volume.js";
import type { World } from "./world.js";

const ON_NETWORK = { TaskTemplate: { Networks: [{ Target: NETWORK.id }] } };
const STOPPED = 'n1 stopped for the backup of volume "data"';
const FULL = { Disk: { Full: "the disk is full" } };

/** The tasks that have not ended after that time. */
async function after(world: World, ms: number, name = "db"): Promise<string[]> {
  await world.wait(ms);
  const { view } = world;
  return view
    .tasksOfService(world.service(name).id)
    .filter(({ status }) => !isTerminal(status.state))
    .map((task) => `${task.nodeId ?? "-"} ${describeStop(view, task) ?? task.status.state}`)
    .sort();
}

test.each([
  { replicas: "2" },
  { mode: "global" },
  { mode: "global-job" },
  { mode: "replicated-job", total: "2", concurrent: "2" },
])("with %j one slot stops, keeps its room, and starts on a full disk", async (mode) => {
  const world = await startWith({ ...mode, cpus: "1", restart: "none" }, ON_NETWORK);
  await world.createService(editSpec({ Name: "rival" }, { image: "v1", cpus: "1" }));
  const operation = await stop(world);
  expect([...holdsByNode(world.view)]).toEqual([["n1", ["h"]]]);
  await world.wait(100);
  expect(haveStopped(world.view, operation.stop)).toBe(false);
  expect(await after(world, MINUTE_MS)).toEqual([STOPPED, "n2 running"]);
  expect(haveStopped(world.view, operation.stop)).toBe(true);
  await report(world, "n1", FULL);
  await world.changeLeader();
  await end(world);
  expect(await after(world, SECOND_MS)).toEqual(["n1 running", "n2 running"]);
  expect(await after(world, 0, "rival")).toEqual(["- pending"]);
  expect(world.view.tasks().flatMap(({ restartsAtMs = [] }) => restartsAtMs)).toEqual([]);
});

test.each([0, 2, 4, 6, 8, 100])(
  "a stop that ends after %i ms leaves one running task",
  async (ms) => {
    const world = await startWith({}, ON_NETWORK);
    await stop(world);
    await world.wait(ms);
    await end(world);
    expect(await after(world, SECOND_MS)).toEqual(["n1 running"]);
  },
);

test("a task that waits for an earlier hold, which may lapse, does not count as stopped", async () => {
  const world = await startWith({});
  await stop(world);
  await world.wait(SECOND_MS);
  const second = await stop(world, "second");
  expect(haveStopped(world.view, second.stop)).toBe(false);
  expect(await after(world, SECOND_MS)).toEqual([STOPPED]);
  expect(haveStopped(world.view, second.stop)).toBe(true);
});

test("other slots are repaired, and an update waits and then completes", async () => {
  const world = await startWith({ replicas: "2" });
  await stop(world);
  const crashed = world.hosts.end(world.view.tasksOfNode(world.node("n2").id)[0]!.id, 1);
  expect(await after(world, MINUTE_MS)).toEqual([STOPPED, "n2 running"]);
  await crashed;
  await world.updateService("db", (spec) => editSpec(spec, { image: "v2" }));
  await world.wait(MINUTE_MS);
  expect(world.view.tasks().filter(({ revision }) => revision === 2)).toEqual([]);
  await end(world);
  expect(await after(world, MINUTE_MS)).toEqual(["n1 running", "n2 running"]);
  expect(world.service("db").update?.state).toBe("completed");
});

test("a start-first update that a stop interrupts is made again", async () => {
  const world = await startWith({
    order: "start-first",
    "health-cmd": "true",
    "health-interval": "500ms",
    "health-start-period": "60s",
  });
  await world.updateService("db", (spec) => editSpec(spec, { image: "warms-up-5s" }));
  expect(await after(world, SECOND_MS)).toEqual(["n1 running", "n1 starting"]);
  await stop(world);
  expect(await after(world, SECOND_MS)).toEqual([STOPPED]);
  await end(world);
  expect(await after(world, MINUTE_MS)).toEqual(["n1 running"]);
  expect(world.service("db").update?.state).toBe("completed");
});

test("after a move the task starts on the target as soon as that reports the copy", async () => {
  const world = await startWith({});
  const operation = await stop(world);
  await world.wait(SECOND_MS);
  const waiting = world.taskAt("db.1");
  await write(world, (tx) => {
    const volume = findVolume(tx.view, "data")!;
    const old = currentCopy(volume)!;
    const moved = { ...old, id: "new", nodeId: world.node("n2").id, hostname: "n2" };
    putVolume(tx, { ...volume, copies: [{ ...old, role: "kept" }, moved] });
    createRecord(tx, {
      kind: "volume-operation",
      key: "o",
      facts: { ...operation, stop: { holdId: "h", volumes: [] } },
    });
  });
  await world.wait(MINUTE_MS);
  await report(world, "n2", {
    Volumes: { data: "db.1" },
    VolumeDetails: { data: { ID: "new", Labels: {}, Options: {} } },
  });
  expect(await after(world, 150)).toContain("n2 running");
  expect(world.view.task(waiting.id)).toMatchObject({ desired: "shutdown", ranAtMs: undefined });
});

test.each([
  ["its only task, which may start without a manager", "1", "n1"],
  ["only the task that runs", "2", "n2"],
])("the clients of a service are sent to %s", async (_name, replicas, nodeId) => {
  const world = await startWith({ replicas }, ON_NETWORK);
  await stop(world);
  await world.wait(SECOND_MS);
  const task = world.view
    .tasksOfNode(world.node(nodeId).id)
    .find(({ status }) => !isTerminal(status.state));
  const { networks } = endpointsOfService(world.view, world.service("db").id);
  expect(networks.get(NETWORK.id)?.services?.[0]?.backends).toEqual(task!.addresses![0]!.addresses);
});

test("the helper of a backup runs on a node that is drained and full", async () => {
  const world = await startWith({});
  const { id: nodeId, spec } = world.node("n1");
  await world.change({ kind: "update-node", nodeId, spec: { ...spec, Availability: "drain" } });
  await report(world, "n1", FULL);
  await stop(world);
  const TaskTemplate = { Placement: { Constraints: ["node.id==n1"] } };
  const helper = { Name: "helper", Labels: { [BACKUP_HELPER_LABEL]: "data" }, TaskTemplate };
  await world.createService(editSpec(helper, { image: "restic", volume: "data", restart: "none" }));
  expect(await after(world, MINUTE_MS, "helper")).toEqual(["n1 running"]);
});
