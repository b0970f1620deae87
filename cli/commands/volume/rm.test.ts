import { afterEach, beforeEach, expect, test } from "vitest";

import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { VolumeApi } from "../../../test/setup/volume-api.js";

let world: VolumeApi;
beforeEach(async () => {
  world = await VolumeApi.start();
  await world.addService("db", ["data", "log"]);
  await world.addCopy("data", "present1", "host1");
  await world.addCopy("log", "present2", "host1");
});
afterEach(() => world[Symbol.asyncDispose]());

test("removes several volumes, and goes on after a failure", async () => {
  const { status, stderr, stdout } = await world.skep("volume rm data none log");
  expect([status, stdout, world.copies]).toEqual([1, "data\nlog\n", []]);
  expect(stderr).toContain("volume none not found");
});

test("names the node that it cannot reach", async () => {
  world.failure = new UnavailableError("it has no connection to the leader");
  expect((await world.skep("volume rm data")).stderr).toContain(
    "on node host1: it has no connection to the leader",
  );
});

test("takes the id of a copy for one volume only", async () => {
  expect((await world.skep("volume rm --copy present data log")).stderr).toContain("one volume");
  expect(world.orders).toEqual([]);
});

test("refuses the copy of a running task without asking the node, until the task is to stop", async () => {
  await world.addCopy("data", "former01", "host1", { replacedAtMs: 1 });
  const status = { state: "running", atMs: 0, message: "" } as const;
  await world.api.addTask("db", { nodeId: "host1" as NodeId, status });
  expect((await world.skep("volume rm data")).stderr).toContain("data on host1 is in use by db.1");
  expect(world.orders).toEqual([]);
  expect((await world.skep("volume rm data.kept-former01")).status).toBe(0);
  await world.skep("service rm db");
  expect((await world.skep("volume rm data")).status).toBe(0);
});

test("removes a kept copy during a backup, which needs only the current one", async () => {
  await world.addRepository();
  await world.skep("service update --detach --label-add skep.backup.data.schedule=@daily db");
  await world.addCopy("data", "former01", "host1", { replacedAtMs: 1 });
  const seen: unknown[] = [];
  const remove = async (): Promise<void> => {
    for (const name of ["data", "data.kept-former01"])
      seen.push((await world.skep(`volume rm ${name}`)).status);
    seen.push((await world.skep("volume ls")).stdout.includes("former01"));
    await world.end("completed", "it is stored");
  };
  await world.skep("backup run data", { steps: [remove] });
  expect(seen).toEqual([1, 0, false]);
});

test("removes a kept copy during a backup also from an agent that reports only names", async () => {
  await world.addRepository();
  await world.skep("service update --detach --label-add skep.backup.data.schedule=@daily db");
  world.hostsWithoutDetails.add("host2");
  await world.addCopy("data", "former01", "host2", { name: "data", replacedAtMs: 1 });
  const seen: unknown[] = [];
  const isListed = async () => (await world.skep("volume ls")).stdout.includes("host2");
  const remove = async (): Promise<void> => {
    seen.push(await isListed());
    seen.push((await world.skep("volume rm --node host2 data")).status);
    seen.push(await isListed());
    await world.end("completed", "it is stored");
  };
  await world.skep("backup run data", { steps: [remove] });
  expect(seen).toEqual([true, 0, false]);
  expect([world.orders, world.copies]).toEqual([[], ["present1", "present2"]]);
});

test("names a verification that is in the way, as does the report of its failure", async () => {
  await world.addRepository();
  let refusal = "";
  const fail = async (): Promise<void> => {
    refusal = (await world.skep("volume rm data")).stderr;
    await world.end("failed", "no rows");
  };
  const { stderr } = await world.skep("backup verify data", { steps: [fail] });
  expect(stderr).toContain("the verification failed: no rows");
  expect(refusal).toContain("a verification of data is running");
});
