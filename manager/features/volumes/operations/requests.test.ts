import { expect, test } from "vitest";

import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { N1, N2, OperationWorld } from "../../../../test/backups/operation-world.js";
import { sampleService, sampleTask } from "../../../../test/samples/objects.js";
import { backupLogOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { CHANGES_PER_COMMAND_MAX } from "../../../store/limits.js";
import { showBackups } from "../api/core/show-backups.js";
import { previewOperation } from "./core/request.js";
import { disconnectRepository } from "./requests.js";

test("a volume that no service has used is moved", async () => {
  const world = await OperationWorld.start({});
  world.ports.disks.push({ node: N1, id: "ida", name: "a", text: "by hand", labels: {} });
  world.ports.onChange();
  await world.pass(1);
  expect(await world.run("move", { nodeId: N2 })).toMatch(/^completed/);
  expect(world.disks).toEqual(["n2 a=by hand"]);
});

test("a move takes the volumes along that only the task of a paused update still mounts", async () => {
  const world = await OperationWorld.start({ a: {}, b: {} });
  const { frame, id: serviceId } = world.view.serviceByName("db")!;
  const Mounts = [{ Type: "volume", Source: "a", Target: "/a" } as const];
  const revision = {
    ...world.view.revision(serviceId, 1)!,
    number: 2,
    template: { ContainerSpec: { Mounts } },
  };
  const update = { state: "paused", message: "", startedAtMs: 0 } as const;
  await world.apply({
    kind: "update-service",
    serviceId,
    frame,
    revision: 2,
    newRevision: revision,
    update,
  });
  await world.run("move", { nodeId: N2, mayStop: true });
  expect([world.disks, world.running]).toEqual([["n2 a=old", "n2 b=old"], ["db on n2"]]);
});

test("a revert warns of a copy whose operation a restored state has ended", async () => {
  const world = await OperationWorld.start({ a: {} });
  world.ports.during("hold", () => world.apply({ kind: "update-cluster", epoch: 1 }));
  await world.run("move", { nodeId: N2, mayStop: true });
  expect((await world.begin("revert")).warnings.join()).toContain("may be incomplete");
});

test("a restore warns that the rest of the group starts empty, if its node is removed", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" }, b: {} });
  await world.run("backup");
  await world.apply({ kind: "remove-node", nodeId: N1 });
  await world.pass(1);
  expect((await world.begin("restore")).warnings).toEqual([
    expect.stringMatching(/also need the volume b, .* starts empty/),
  ]);
});

test("it also warns if only the repository can have the chosen backup", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" }, b: {} });
  await world.run("backup");
  await world.apply({ kind: "remove-node", nodeId: N1 });
  await world.pass(1);
  expect((await world.begin("restore", { snapshotId: "abcdef12" })).warnings).toEqual([
    expect.stringMatching(/also need the volume b, .* starts empty/),
  ]);
});

test("it then also warns that the rest of the group is on a node that is down", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" }, b: {} });
  await world.run("backup");
  await world.setState("n1", "down");
  expect((await world.begin("restore", { snapshotId: "abcdef12" })).warnings).toEqual([
    expect.stringMatching(/also need the volume b of node n1, which is down/),
  ]);
});

test("it does not warn of a volume that may get a backup of the same time", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" }, b: { keep: "all" } });
  await world.run("backup");
  await world.setState("n1", "down");
  const request = { volumes: ["a"], snapshotId: "abcdef12" };
  expect((await world.begin("restore", request)).warnings).toEqual([]);
});

test("the repository is disconnected, however many other volumes the hosts have", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" } });
  await world.run("backup");
  for (let i = 0; i < CHANGES_PER_COMMAND_MAX; i++)
    world.ports.disks.push({ node: N2, id: `id${i}`, name: `v${i}`, text: "", labels: {} });
  world.ports.onChange();
  await world.pass(0);
  await world.store.update(disconnectRepository);
  expect(backupLogOf(world.view, "a").snapshots).toEqual([]);
});

test("the backups of a former replica end when its volume is removed", async () => {
  const world = await OperationWorld.start({ a: { schedule: "* * * * *" } });
  const status = () => showBackups(world.view, world.clock.wallMs()).Volumes.at(-1);
  world.ports.disks.push({
    node: N2,
    id: "second",
    name: "a",
    text: "",
    labels: { "skep.slot": "db.2" },
  });
  world.ports.onChange();
  await world.pass(70);
  expect(status()).toMatchObject({ Name: "a@db.2", HasPolicy: true, Snapshots: [{}] });
  world.ports.disks.pop();
  world.ports.onChange();
  await world.pass(70);
  expect(status()).toMatchObject({ HasPolicy: false, Problems: [], Snapshots: [{}] });
});

async function migrate(
  world: OperationWorld,
  stack: string,
  during?: () => Promise<unknown>,
): Promise<void> {
  const name = `${stack}_migrate`;
  const { revision, service } = sampleService({ id: name, name, mode: { ReplicatedJob: {} } });
  const frame = { ...service.frame, Labels: { [STACK_LABEL]: stack } };
  const task = sampleTask({ id: name, service: name, node: N1, state: "running" });
  await world.apply(
    { kind: "create-service", service: { ...service, frame }, revision },
    { kind: "create-task", task },
  );
  await during?.();
  await world.pass(1);
  const status = { ...task.status, state: "complete" } as const;
  await world.apply({ kind: "observe-task", taskId: task.id, status });
  await world.pass(1);
}

test("a restore warns of the migrations of its stack that ended after its backup", async () => {
  const world = await OperationWorld.start({ a: { keep: "all" } });
  const { frame, id: serviceId, revision } = world.view.serviceByName("db")!;
  const Labels = { ...frame.Labels, [STACK_LABEL]: "shop" };
  await world.apply({ kind: "update-service", serviceId, revision, frame: { ...frame, Labels } });
  const warnings = () =>
    previewOperation(world.view, { operation: "restore", volumes: ["a"] }).warnings;
  await world.run("backup");
  await migrate(world, "blog");
  expect(warnings()).toEqual([]);
  await migrate(world, "shop", () => world.run("backup"));
  expect(warnings()).toEqual([
    expect.stringMatching(/^migration shop_migrate ran after this backup.*`skep run migrate`/),
  ]);
  await world.run("backup");
  expect(warnings()).toEqual([]);
});
