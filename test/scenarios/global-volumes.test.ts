/** Whether a global service starts on a new node while one of its volumes with backups is lost. */
import { expect, test } from "vitest";

import { allVolumes } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { VolumeWorld } from "./volume-world.js";

const WAITS: unknown = expect.stringContaining("`skep backup restore --node ");

async function afterLossOf(...lost: string[]): Promise<VolumeWorld> {
  const cluster = await VolumeWorld.start({}, {});
  await cluster.create("db", { mode: "global" });
  for (const { key } of allVolumes(cluster.world.view)) await cluster.backUp(key);
  for (const id of lost) await cluster.removeNode(id);
  return cluster;
}

test("hosts that are replaced one after the other get volumes of their own", async () => {
  const cluster = await afterLossOf("n1");
  await cluster.join("n3", {});
  expect(await cluster.tasks()).toEqual(["n2", "n3"]);
  await cluster.removeNode("n2");
  await cluster.join("n4", {});
  expect(await cluster.tasks()).toEqual(["n3", "n4"]);
  expect(await cluster.records()).toHaveLength(4);
});

test("the advice names the volume with the newest backup", async () => {
  const cluster = await afterLossOf("n1", "n2");
  await cluster.join("n3", {});
  expect(await cluster.tasks()).toEqual([expect.stringContaining("--node n3 data@db.")]);
});

test("a host with the lost one's name waits", async () => {
  const cluster = await afterLossOf("n1");
  await cluster.join("n3", {}, "n1");
  expect(await cluster.tasks()).toEqual(["n2", WAITS]);
});

test("it still waits after its agent has restarted", async () => {
  const cluster = await afterLossOf("n1");
  await cluster.join("n3", {}, "n1");
  for (const state of ["disconnected", "ready"] as const) {
    await cluster.setState("n3", state);
    expect(await cluster.tasks()).toEqual(["n2", WAITS]);
  }
});

test("after the loss of all hosts, an empty start on one is no choice for another", async () => {
  const cluster = await afterLossOf("n1", "n2");
  for (const id of ["n3", "n4"]) await cluster.join(id, {});
  expect(await cluster.tasks()).toEqual([WAITS, WAITS]);
  await cluster.report("n3", { data: { id: "empty" } });
  expect(await cluster.tasks()).toEqual(["n3", WAITS]);
});

test("after the loss of all hosts, one that joins after the first restore waits too", async () => {
  const cluster = await afterLossOf("n1", "n2");
  await cluster.join("n3", { data: { id: "restored", restoredMs: 1 } });
  await cluster.settle();
  await cluster.join("n4", {});
  expect(await cluster.tasks()).toEqual(["n3", WAITS]);
});
