/** Operations on volumes whose services and nodes change meanwhile. */
import { describe, expect, test } from "vitest";

import { FEATURES } from "../../../../node/features.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { N1, N2, OperationWorld } from "../../../../test/backups/operation-world.js";
import { sampleService } from "../../../../test/samples/objects.js";
import { dryRunService } from "../../../orchestration/explain/core/explain-service.js";
import { NO_OBSERVATIONS } from "../../../orchestration/orchestrator/core/leader-observations.js";

const DB = "db" as ServiceId;
const RECOVER = { recover_after: "10s", stop: "true" };
const TO_N2 = { nodeId: N2, mayStop: true };

/** The backups have the text `old`, and the volumes `new`. */
async function backedUp(): Promise<OperationWorld> {
  const world = await OperationWorld.start({ a: RECOVER, b: RECOVER });
  await world.run("backup");
  world.write("new");
  return world;
}

async function scale(world: OperationWorld, Replicas: number): Promise<void> {
  const { frame, revision } = world.view.service(DB)!;
  const Mode = { Replicated: { Replicas } };
  await world.apply({ kind: "update-service", serviceId: DB, revision, frame: { ...frame, Mode } });
  await world.pass(1);
}

/** The next leader repeats the call. */
async function resume(world: OperationWorld): Promise<void> {
  world.elect();
  await world.pass(5);
}

describe("scaling", () => {
  test.each([
    ["backup", "last pass"],
    ["restore", "rename"],
  ] as const)("down does not remove a replica because a %s has stopped it", async (kind, call) => {
    const world = await backedUp();
    await scale(world, 2);
    world.ports.hang(call);
    await world.run(kind);
    await scale(world, 1);
    await resume(world);
    expect(world.running).toEqual(["db on n1"]);
  });

  test("up starts no replica that would take the name of a recovered copy", async () => {
    const world = await backedUp();
    world.ports.hang("rename");
    await world.setState(N1, "down");
    await world.pass(15);
    await scale(world, 2);
    expect(world.running).toEqual([]);
    await resume(world);
    expect(world.running).toHaveLength(2);
  });

  test("up ends a move to the new replica's node, which has yet to report its volume", async () => {
    const world = await backedUp();
    world.ports.hang("first pass");
    await world.run("move", TO_N2);
    await scale(world, 2);
    await resume(world);
    expect(world.result()).toBe("failed: node n2 has the volume a of another slot");
  });
});

test.each([
  ["restore", {}, ["n1 a.kept=new", "n1 a=old", "n1 b.kept=new", "n1 b=old"]],
  ["move", TO_N2, ["n2 a=new", "n2 b=new"]],
] as const)("a %s takes the whole group of a removed service", async (kind, request, disks) => {
  const world = await backedUp();
  await world.apply({ kind: "remove-service", serviceId: DB });
  await world.run(kind, request);
  expect(world.disks).toEqual(disks);
});

test("a move whose target is lost before the rename can be reverted", async () => {
  const world = await OperationWorld.start({ a: {} });
  world.ports.during("rename", () => world.setState(N2, "down"));
  expect(await world.run("move", TO_N2)).toContain("`skep volume revert a`");
  expect(await world.run("revert")).toMatch(/^completed/);
  expect(world.running).toEqual(["db on n1"]);
});

describe("after the loss of a move's target, a recovery", () => {
  test("returns to the originals, which are newer than the backups", async () => {
    const world = await backedUp();
    world.ports.during("rename", () => world.setState(N2, "down"));
    await world.run("move", TO_N2);
    await world.pass(20);
    expect(world.running).toEqual(["db on n1"]);
    expect(world.disks.filter((one) => one.startsWith(N1))).toEqual(["n1 a=new", "n1 b=new"]);
  });

  test("restores backups that are newer than the originals", async () => {
    const world = await backedUp();
    world.crashesOn = N2;
    await world.run("move", TO_N2);
    world.ports.find(N2, "a")!.text = "newest";
    await world.run("backup");
    await world.setState(N2, "down");
    await world.pass(20);
    expect(world.ports.find(N1, "a")?.text).toBe("newest");
  });
});

test("a recovery stays if a service that was created since has written to it", async () => {
  const world = await backedUp();
  [world.crashesOn, world.survivor] = [N2, "web"];
  await world.setState(N1, "down");
  await world.pass(15);
  const { template } = world.view.revision(DB, 1)!;
  await world.apply({ kind: "create-service", ...sampleService({ id: "web", template }) });
  await world.pass(15);
  await world.setState(N1, "ready");
  await world.pass(10);
  expect(world.running).toEqual(["web on n2"]);
});

test("no start is predicted on a host that was lost during a stop", async () => {
  const world = await OperationWorld.start({ a: {} });
  world.ports.hang("last pass");
  await world.run("move", TO_N2);
  const { clock, store } = world;
  const time = { nowMs: clock.nowMs(), atMs: clock.wallMs() };
  const context = {
    copyState: () => store.fork(),
    time,
    features: FEATURES,
    observations: NO_OBSERVATIONS,
  };
  const steps: unknown[] = [];
  store.watch(() => void steps.push(...dryRunService(context, DB).steps));
  await world.setState(N1, "down");
  await world.pass(1);
  expect([world.result(), steps]).toEqual([expect.stringMatching(/^failed/), []]);
});
