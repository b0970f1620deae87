/** The verification that follows the first backup of a policy, through the keeper. */
import { describe, expect, test } from "vitest";

import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import { backupState } from "../../../../shared/model/backup-state.js";
import { N1, N2, OperationWorld } from "../../../../test/backups/operation-world.js";
import {
  allOperations,
  findVolume,
  repositoryFacts,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { showBackups } from "../api/core/show-backups.js";
import { findBackupProblems } from "../monitoring/core/backup-problems.js";
import { putRepository, putVolume } from "../records/write-volumes.js";
import { cancelOperation } from "./requests.js";

const DUMP = { dump: "dump", load: "load" };

function state({ clock, view }: OperationWorld, key = "a"): string {
  const status = showBackups(view, clock.wallMs()).Volumes.find(({ Name }) => Name === key)!;
  return status.Running?.Operation ?? (status.Problems.join() || backupState(status));
}

function problems({ clock, view }: OperationWorld): string[] {
  const input = { view, nowMs: clock.wallMs() } as Parameters<typeof findBackupProblems>[0];
  return findBackupProblems(input).map(({ kind }) => kind);
}

const verifications = ({ ports }: OperationWorld) =>
  ports.calls.filter((call) => call === "verify").length;

describe("the first backup", () => {
  test.each(["a", CLUSTER_BACKUP])("of %s is verified, and the second is not", async (key) => {
    const world = await OperationWorld.start({ a: DUMP });
    expect(state(world, key)).toBe("no backup yet");
    await world.run("backup", { volumes: [key] });
    expect([verifications(world), state(world, key)]).toEqual([1, "ok"]);
    await world.run("backup", { volumes: [key] });
    expect([verifications(world), state(world, key)]).toEqual([0, "ok"]);
    expect(world.disks).toEqual(["n1 a=old"]);
  });

  test("of a group has one verification", async () => {
    const world = await OperationWorld.start({ a: { schedule: "@hourly" }, b: DUMP });
    await world.pass(3_610);
    expect([verifications(world), state(world), state(world, "b")]).toEqual([1, "ok", "ok"]);
  });

  test.each<[string, (world: OperationWorld) => Promise<unknown>]>([
    ["a change of the policy", (world) => world.setPolicies({ a: { ...DUMP, dump: "other" } })],
    [
      "a change of the repository",
      ({ store }) =>
        store.update((tx) => {
          const facts = repositoryFacts(tx.view);
          putRepository(tx, { ...facts, settings: { ...facts.settings!, repository: "/other" } });
        }),
    ],
    [
      "an upgrade from a release that did not record it",
      ({ store }) =>
        store.update((tx) => {
          const volume = findVolume(tx.view, "a")!;
          const { firstVerification: _, ...backups } = volume.backups;
          putVolume(tx, { ...volume, backups });
        }),
    ],
  ])("after %s is verified, and no earlier one counts", async (_title, change) => {
    const world = await OperationWorld.start({ a: DUMP });
    await world.run("backup");
    await change(world);
    await world.run("verify");
    await world.pass(600);
    expect([verifications(world), state(world), problems(world)]).toEqual([1, "not verified", []]);
    await world.run("backup");
    expect([verifications(world), state(world)]).toEqual([1, "ok"]);
  });

  test("does not count if the policy changes while it is taken", async () => {
    const world = await OperationWorld.start({ a: DUMP });
    world.ports.during("upload", () => world.setPolicies({ a: { ...DUMP, dump: "other" } }));
    await world.run("backup");
    expect([verifications(world), state(world)]).toEqual([0, "not verified"]);
  });

  test("that does not restore is a problem, until a later backup does", async () => {
    const world = await OperationWorld.start({ a: DUMP });
    world.write("bad");
    await world.run("backup");
    await world.pass(3_600);
    expect([verifications(world), state(world), problems(world)]).toEqual([
      1,
      "the last verification failed: the check has failed",
      ["backup.unverified"],
    ]);
    world.write("good");
    await world.run("backup");
    expect([state(world), problems(world)]).toEqual(["ok", []]);
  });

  test.each([
    [{ keep: "1" }, ["two"]],
    [{ keep: "1", verify: "@yearly" }, ["two", "old"]],
  ])("with the policy %j leaves %j", async (policy, left) => {
    const world = await OperationWorld.start({ a: policy });
    await world.run("backup");
    world.write("two");
    await world.run("backup");
    expect(world.ports.stored.map(({ text }) => text)).toEqual(left);
  });
});

describe("an automatic verification", () => {
  async function verifying(policy = {}): Promise<OperationWorld> {
    const world = await OperationWorld.start({ a: { ...DUMP, ...policy } });
    world.ports.hang("verify");
    await world.run("backup");
    expect(state(world)).toBe("verify");
    return world;
  }

  test.each([
    ["backup", {}],
    ["restore", {}],
    ["verify", {}],
    ["move", { nodeId: N2, mayStop: true }],
  ] as const)("makes way for a %s, and is made up for", async (operation, request) => {
    const world = await verifying();
    expect(await world.run(operation, request)).toMatch(/^completed/);
    await world.pass(30);
    expect([verifications(world), state(world), problems(world)]).toEqual([1, "ok", []]);
    expect(world.disks.join()).not.toContain("scratch");
  });

  test("does not delay a recovery", async () => {
    const world = await verifying({ recover_after: "10m" });
    await world.setState(N1, "down");
    world.ports.hang("verify");
    await world.pass(590);
    expect(allOperations(world.view)).toMatchObject([{ operation: "verify", nodeId: N2 }]);
    await world.pass(20);
    expect(world.running).toEqual(["db on n2"]);
  });

  test("ends without a failure when the policy changes", async () => {
    const world = await verifying();
    await world.setPolicies({ a: { ...DUMP, load: "other" } });
    await world.pass(10);
    expect([state(world), world.disks]).toEqual(["not verified", ["n1 a=old"]]);
  });

  test("goes on under a new leader", async () => {
    const world = await verifying();
    world.elect();
    await world.pass(30);
    expect(state(world)).toBe("ok");
  });

  test("is not repeated after a user has cancelled it", async () => {
    const world = await verifying();
    await world.store.update((tx) => cancelOperation(tx, "a"));
    await world.pass(3_600);
    expect([verifications(world), problems(world)]).toEqual([1, []]);
    expect(state(world)).toBe("the last verification failed: it was cancelled");
  });

  test("without a verdict is tried once more, and is then a problem", async () => {
    const world = await OperationWorld.start({ a: DUMP });
    world.ports.refuse("verify");
    await world.run("backup");
    expect(problems(world)).toEqual([]);
    world.ports.refuse("verify");
    await world.pass(3_600);
    expect([verifications(world), problems(world)]).toEqual([2, ["backup.unverified"]]);
  });

  test("waits while four others run", async () => {
    const world = await OperationWorld.start({});
    for (const key of "abcde") {
      await world.addService(key, { [key]: DUMP });
      await world.pass(0);
      if (key !== "e") world.ports.hang("verify");
      await world.run("backup", { volumes: [key] });
    }
    expect(verifications(world)).toBe(0);
    await world.store.update((tx) => cancelOperation(tx, "a"));
    await world.pass(1);
    expect(state(world, "e")).toBe("ok");
  });
});

describe("skep backup run", () => {
  async function start(): Promise<OperationWorld> {
    const world = await OperationWorld.startWithApi();
    await world.addService("db", { a: DUMP });
    await world.pass(1);
    return world;
  }

  test("follows the verification", async () => {
    const world = await start();
    expect(await world.skep("backup run a")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/backup 00000001 is stored\n.*00000001 .* was restored/s),
    });
    expect((await world.skep("backup ls")).stdout).toMatch(/^a .* ok$/m);
  });

  test("fails if the backup does not restore", async () => {
    const world = await start();
    world.write("bad");
    expect(await world.skep("backup run a")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("backup 00000001 is stored"),
      stderr: "a: the verification failed: the check has failed\n",
    });
  });

  test("says that its verification has made way", async () => {
    const world = await start();
    world.ports.during("verify", () => world.begin("restore"));
    expect(await world.skep("backup run a")).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("the backup of a is not verified yet"),
    });
  });
});
