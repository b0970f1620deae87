// Members of replicated data whose volumes have one name would write to the same files on a common node.
import { describe, expect, test } from "vitest";

import { editSpec } from "./service-options.js";
import { VolumeWorld } from "./volume-world.js";

const LABEL = { "skep.volumes.replicated": "true" };
const POLICY = {
  "skep.backup.data.replicated": "true",
  "skep.backup.data.dump": "dump",
  "skep.backup.data.load": "load",
};
const WAITS = "no suitable node (volume of another member on 2 nodes)";

/** Three members have run on three nodes, and the node of the first was removed. */
async function afterLoss(labels: object, options = {}): Promise<VolumeWorld> {
  const world = await VolumeWorld.start({}, {}, {});
  await world.create("db", { replicas: "3", ...options }, labels);
  expect(await world.tasks()).toEqual(["n1", "n2", "n3"]);
  for (const at of [1, 2, 3]) await world.report(`n${at}`, diskOf(at));
  await world.setState("n1", "down");
  await world.settle();
  await world.removeNode("n1");
  return world;
}

function diskOf(slot: number) {
  return { data: { id: `copy${slot}`, slot: `db.${slot}` } };
}

describe.each([
  ["label", LABEL],
  ["backup policy", POLICY],
])("with the %s", (_kind, labels) => {
  test("a new service has one member on each node", async () => {
    const world = await VolumeWorld.start({}, {});
    await world.create("db", { replicas: "3" }, labels);
    expect(await world.tasks()).toEqual(["n1", "n2", WAITS]);
  });

  test("a lost member waits for a node of its own", async () => {
    const world = await afterLoss(labels);
    expect(await world.tasks()).toEqual([WAITS, "n2", "n3"]);
    await world.join("n4", {});
    expect(await world.tasks()).toEqual(["n4", "n2", "n3"]);
  });
});

test("a lost member does not get the volume that has moved to its former node", async () => {
  const world = await VolumeWorld.start(diskOf(1), diskOf(2), {});
  await world.create("db", { replicas: "2" }, LABEL);
  const move = async (key: string, slot: number, to: string): Promise<void> => {
    const copy = world.volume(key).copies[0]!;
    const origin = { kind: "move", atMs: world.world.clock.wallMs(), operationId: key } as const;
    const moved = { ...copy, nodeId: world.world.node(to).id, hostname: to, origin };
    await Promise.all([
      world.report(copy.nodeId, {}),
      world.report(to, diskOf(slot)),
      world.edit({ copies: [moved] }, key),
    ]);
    await world.world.updateService("db", (spec) => editSpec(spec, { image: `on-${to}` }));
    await world.settle();
  };
  await move("data", 1, "n3");
  await move("data@db.2", 2, "n1");
  expect(await world.tasks()).toEqual(["n3", "n1"]);
  await world.setState("n3", "down");
  await world.settle();
  await world.removeNode("n3");
  expect(await world.tasks()).toEqual(["n2", "n1"]);
});

test("a member that was rejected on a node does not get the volume that another creates there", async () => {
  const world = await VolumeWorld.start({});
  await world.create("db", { image: "missing" }, LABEL);
  await world.report("n1", diskOf(2));
  await world.join("n2", {});
  await world.world.updateService("db", (spec) => editSpec(spec, { image: "v1", replicas: "2" }));
  await world.settle();
  expect(await world.tasks()).toEqual(["n2", "n1"]);
});

test("a lost member returns to its host, which has joined again with its disk", async () => {
  const world = await afterLoss(LABEL);
  await world.settle();
  await world.join("n4", diskOf(1), "n1");
  expect(await world.tasks()).toEqual(["n4", "n2", "n3"]);
});

test("a lost member does not take the node of a member that has stopped", async () => {
  const world = await afterLoss(LABEL, { "max-per-node": "1" });
  await world.remove("db");
  await world.create("db", { replicas: "2", "max-per-node": "1" }, LABEL);
  expect(await world.tasks()).toEqual([expect.stringContaining("another member"), "n2"]);
});

test("members take one each of the volumes that were made by hand", async () => {
  const world = await VolumeWorld.start({ data: {} }, { data: {} }, { data: {} });
  await world.create("db", { replicas: "3" }, LABEL);
  expect((await world.tasks()).toSorted()).toEqual(["n1", "n2", "n3"]);
});

test("a waiting member takes a volume that another service has created", async () => {
  const world = await afterLoss(LABEL);
  await world.settle();
  await world.join("n4", { data: { id: "other", slot: "exporter.n4" } });
  expect(await world.tasks()).toEqual(["n4", "n2", "n3"]);
});

test("a waiting member starts once the label is removed", async () => {
  const world = await afterLoss(LABEL);
  await world.settle();
  await world.world.updateService("db", (spec) => ({ ...spec, Labels: {} }));
  expect(await world.tasks()).toEqual(["n2", "n2", "n3"]);
});

test.each([
  ["each slot has its own name", { volume: "data-{{.Task.Slot}}" }, LABEL],
  ["the data is not replicated", {}, {}],
])("replicas share a node if %s", async (_reason, options, labels) => {
  const world = await VolumeWorld.start({});
  await world.create("db", { replicas: "2", ...options }, labels);
  expect(await world.tasks()).toEqual(["n1", "n1"]);
});
