/** Backups, their schedules, their retention and the listing, through the keeper. */
import { describe, expect, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import { parseBackupPolicy } from "../../../../shared/model/backup-policy.js";
import type { Snapshot } from "../../../../shared/records/backups.js";
import { OperationWorld } from "../../../../test/backups/operation-world.js";
import {
  allOperations,
  backupLogOf,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { COMMAND_BYTES_MAX } from "../../../store/limits.js";
import { bounded } from "./core/backup-log/log-limits.js";
import { isOverdue } from "./core/due-backups/schedule.js";
import { cancelOperation } from "./requests.js";

const STOP = { stop: "30s", keep: "all" };
const DUMP = { dump: "dump", load: "load", keep: "all" };
const START_MS = Date.UTC(2026, 0, 1);

const stored = ({ ports }: OperationWorld) => ports.stored.map(({ key, text }) => `${key}=${text}`);
const minutesOf = ({ view }: OperationWorld) =>
  backupLogOf(view, "a")
    .history.filter(({ operation }) => operation === "backup")
    .map(({ startedAtMs }) => Math.floor((startedAtMs - START_MS) / MINUTE_MS))
    .reverse();

describe("a backup", () => {
  test("stores no live files of a volume whose policy has just come to need a stop", async () => {
    const world = await OperationWorld.start({ a: DUMP, b: DUMP });
    world.ports.during("upload dump a", () => world.setPolicies({ a: DUMP, b: STOP }));
    await world.run("backup");
    expect(world.result()).toBe("failed: its policy has changed");
    expect(stored(world)).toEqual(["a=old"]);
  });

  test("takes a group under one stop and with one time, and its dumps outside the stop", async () => {
    const world = await OperationWorld.start({ a: STOP, b: STOP, c: DUMP, cache: {} });
    let whileUploading: string[] = [];
    world.ports.during("upload b", async () => {
      await new Promise(setImmediate);
      whileUploading = world.running;
    });
    await world.run("backup");
    await world.pass(5);
    expect(world.result()).toBe("completed: backup 00000002 is stored");
    expect(world.ports.calls.slice(0, 8)).toEqual([
      "list",
      "first pass a on n1",
      "first pass b on n1",
      "upload dump c",
      "hold a,b on n1",
      "task shutdown on n1",
      "last pass a on n1",
      "last pass b on n1",
    ]);
    expect(whileUploading).toEqual(["db on n1"]);
    expect(new Set(world.ports.stored.map(({ snapshot }) => snapshot.atMs)).size).toBe(1);
    expect(world.disks).toEqual(["n1 a=old", "n1 b=old", "n1 c=old", "n1 cache=old"]);
  });

  test.each([
    ["last pass", "stopping the services and copying the volume took longer than 30s"],
    ["upload", "the backup took longer than 50s"],
  ])("ends at its limit if the %s hangs", async (call, message) => {
    const world = await OperationWorld.start({ a: { ...STOP, timeout: "50s" } });
    world.ports.hang(call);
    await world.run("backup");
    await world.pass(45);
    expect([world.result(), world.running, world.disks]).toEqual([
      `failed: ${message}`,
      ["db on n1"],
      ["n1 a=old"],
    ]);
  });

  test("frees the room of a failed copy before the services start", async () => {
    const world = await OperationWorld.start({ a: STOP });
    world.ports.refuse("last pass", "no space left");
    world.ports.hang("discard");
    await world.run("backup");
    expect(world.running).toEqual([]);
    await world.pass(30);
    expect(world.running).toEqual(["db on n1"]);
  });

  test("fails with one volume, and still stores the others", async () => {
    const world = await OperationWorld.start({ a: STOP, b: DUMP });
    world.ports.refuse("upload dump", "the dump is empty");
    expect(await world.run("backup")).toBe(
      "failed: backup 00000001 is stored, but that of b has failed: the dump is empty",
    );
  });

  test("is joined for another volume of its group, but not once it has read the same one", async () => {
    const world = await OperationWorld.start({ a: STOP, b: STOP });
    world.ports.hang("upload");
    const { operation } = await world.begin("backup");
    await world.pass(1);
    expect(await world.begin("backup", { volumes: ["b"] })).toMatchObject({
      operation: { id: operation.id },
      warnings: [expect.stringContaining("lacks what was written since")],
    });
    await expect(world.begin("backup")).rejects.toThrow("a backup of a is running (uploading)");
  });

  test("waits while four others run", async () => {
    const world = await OperationWorld.start({});
    for (const key of "abcde") {
      await world.addService(key, { [key]: { keep: "all" } });
      await world.pass(0);
      if (key !== "e") world.ports.hang(`upload ${key}`);
      await world.run("backup", { volumes: [key] });
    }
    expect(stored(world)).toEqual([]);
    await world.store.update((tx) => cancelOperation(tx, "a"));
    await world.pass(0);
    expect(stored(world)).toEqual(["e=old"]);
  });

  test("is given up after three leaders", async () => {
    const world = await OperationWorld.start({ a: STOP });
    let leaders = 0;
    const depose = (): void => {
      if (++leaders < 3) world.ports.during("last pass", depose);
      world.elect();
    };
    world.ports.during("last pass", depose);
    expect(await world.run("backup")).toMatch(
      /^failed: it was interrupted 3 times by a change of leader: .*`skep docs host-details/,
    );
    expect(world.running).toEqual(["db on n1"]);
  });
});

describe("retention", () => {
  test.each([
    ["one two", ["a=two"]],
    ["one verify two three", ["a=three", "a=one"]],
    ["one verify two verify three", ["a=three", "a=two"]],
    ["one verify bad verify three", ["a=three", "a=one"]],
    ["one verify two epoch three four", ["a=four", "a=two", "a=one"]],
    ["one verify two epoch three verify four", ["a=four", "a=three"]],
    ["one unreadable", ["a=unreadable", "a=one"]],
    ["one unreadable two", ["a=two"]],
  ])("of the last one after: %s", async (steps, left) => {
    const world = await OperationWorld.start({ a: { keep: "1" } });
    for (const step of steps.split(" ")) {
      world.write(step);
      if (step === "epoch") await world.apply({ kind: "update-cluster", epoch: 1 });
      else await world.run(step === "verify" ? "verify" : "backup");
    }
    expect(stored(world)).toEqual(left);
    const good = world.ports.stored.filter(({ text }) => text !== "unreadable");
    expect(backupLogOf(world.view, "a").snapshots).toMatchObject(
      good.map(({ snapshot }) => snapshot),
    );
    expect(backupLogOf(world.view, "a").incomplete).toHaveLength(left.length - good.length);
  });

  test("removes an incomplete snapshot that only the repository knows, and restores none", async () => {
    const world = await OperationWorld.start({ a: { keep: "2" } });
    await world.run("backup");
    const { atMs } = world.ports.stored[0]!.snapshot;
    const snapshot = {
      id: "half",
      atMs: atMs + 1,
      bytes: 1,
      content: "files",
      isIncomplete: true,
    } as const;
    world.ports.stored.unshift({ key: "a", text: "half", snapshot });
    await world.run("restore");
    expect(world.disks).toContain("n1 a=old");
    world.write("new");
    await world.run("backup");
    expect(stored(world)).toEqual(["a=new", "a=old"]);
  });

  test("keeps a whole moment of a group", async () => {
    const world = await OperationWorld.start({ a: { keep: "1" }, b: { keep: "1" } });
    await world.run("backup");
    world.write("new");
    world.ports.refuse("upload b");
    await world.run("backup");
    expect(stored(world)).toEqual(["a=new", "b=old", "a=old"]);
    await world.run("restore");
    expect(world.disks).toEqual(["n1 a.kept=new", "n1 a=old", "n1 b.kept=new", "n1 b=old"]);
  });

  test("is left to the last backup that uploads, and its failure is a warning", async () => {
    const world = await OperationWorld.start({ a: { keep: "1" } });
    await world.addService("web", { b: { keep: "1" } });
    world.ports.refuse("expired", "locked");
    expect(await world.run("backup")).toMatch(
      /^completed: .* old backups stay until the next one: locked$/,
    );
    world.ports.during("upload b", () => world.clock.sleep(30_000, new AbortController().signal));
    await world.run("backup", { volumes: ["b"] });
    await world.run("backup");
    expect(stored(world)).toEqual(["a=old", "a=old"]);
    await world.pass(30);
    expect(stored(world)).toEqual(["b=old", "a=old"]);
  });
});

describe("a schedule", () => {
  const jump = (world: OperationWorld, minutes: number) => {
    world.clock.shiftWall((minutes - 1) * MINUTE_MS);
    return world.pass(60);
  };

  test.each([
    [
      "has one backup for each time, and one after an outage",
      [59, 1, 1, 59, -1, 1, 490, 1, 49],
      [60, 120, 610, 660],
    ],
    ["outlasts a clock that was a year ahead", [525_600, -525_590, 50], [525_600, 60]],
  ])("%s", async (_title, jumps, minutes) => {
    const world = await OperationWorld.start({ a: { schedule: "@hourly" } });
    for (const one of jumps) await jump(world, one);
    expect(minutesOf(world)).toEqual(minutes);
  });

  test("does not make up for its times before it was set", async () => {
    const world = await OperationWorld.start({ a: { schedule: "30 2 * * *" } });
    for (const one of [150, 570]) await jump(world, one);
    await world.setPolicies({ a: { schedule: "0 3 * * *" } });
    for (const one of [1, 899]) await jump(world, one);
    expect(minutesOf(world)).toEqual([150, 1_620]);
  });

  test("tries a failed backup of a group twice more", async () => {
    const policy = { schedule: "0 */2 * * *" };
    const world = await OperationWorld.start({ a: policy, b: policy });
    world.write("unreadable");
    await jump(world, 120);
    for (const one of [4, 1, 29, 1, 84, 1, 5]) await jump(world, one);
    expect(minutesOf(world)).toEqual([120, 125, 155, 240, 245]);
  });

  test("verifies once there is a backup, and first if that has waited longer", async () => {
    const world = await OperationWorld.start({
      a: { schedule: "*/5 * * * *", verify: "*/2 * * * *" },
    });
    await world.pass(5 * 60 + 10);
    world.clock.shiftWall(5 * MINUTE_MS);
    await world.pass(55);
    const { history } = backupLogOf(world.view, "a");
    expect(history.map(({ operation }) => operation).join()).toBe("backup,verify,verify,backup");
  });

  test("takes others of the group along, without a further stop and without displacing their own", async () => {
    const world = await OperationWorld.start({
      a: { schedule: "@hourly" },
      b: { keep: "1" },
      c: STOP,
    });
    await jump(world, 60);
    expect(world.ports.stored).toMatchObject([
      { key: "b", isByOperator: true },
      { key: "a", isByOperator: false },
    ]);
  });

  test("is overdue an hour after its time, also if there never was a backup", async () => {
    const world = await OperationWorld.start({ a: { schedule: "@daily" } });
    const overdue = (lastGoodMs: number) => (hours: number) =>
      isOverdue(
        { ...backupLogOf(world.view, "a"), lastGoodMs },
        parseBackupPolicy({ schedule: "@daily" }),
        START_MS + hours * HOUR_MS,
      );
    expect([24.5, 25.5].map(overdue(0))).toEqual([false, true]);
    expect([25.5, 49.5].map(overdue(START_MS + DAY_MS))).toEqual([false, true]);
  });
});

test("the records of the largest group fit into one command, with their verified backups", () => {
  const snapshots = Array.from({ length: 100 }, (_, at): Snapshot => ({
    id: "a".repeat(64),
    atMs: START_MS - at,
    content: "files",
    bytes: 1e9,
    lineage: "l".repeat(25),
    ...(at === 99 && { check: "passed" }),
  }));
  const ended = {
    id: "i".repeat(25),
    operation: "backup",
    by: "user",
    startedAtMs: START_MS,
    endedAtMs: START_MS,
    result: "failed",
    message: "m".repeat(2_000),
  } as const;
  const log = bounded(
    { snapshots, incomplete: [], history: snapshots.map(() => ({ ...ended })) },
    256,
  );
  expect(256 * JSON.stringify(log).length).toBeLessThan(COMMAND_BYTES_MAX / 2);
  expect(log.snapshots.at(-1)?.check).toBe("passed");
});

test("a restored cluster lists the repository until that works, and records unknown volumes", async () => {
  const world = await OperationWorld.start({});
  const snapshot = { id: "ab", atMs: 5, content: "files", bytes: 1 } as const;
  const keys = ["gone", "data@db.2", "no name"];
  world.ports.stored = keys.map((key) => ({ key, text: "", snapshot }));
  world.ports.refuse("list");
  await world.apply({ kind: "update-cluster", epoch: 1 });
  await world.pass(600);
  expect(keys.map((key) => backupLogOf(world.view, key).lastGoodMs)).toEqual([5, 5, undefined]);
  expect([world.ports.calls, allOperations(world.view)]).toEqual([["list", "list"], []]);
});

describe("a rotation of the nodes' key", () => {
  const ROTATION = { volumes: ["@cluster"], rotatesKey: true };

  test("removes the former keys after the backups that use them, also under a new leader", async () => {
    const world = await OperationWorld.start({ a: DUMP });
    world.ports.hang("upload dump a");
    await world.begin("backup");
    await world.pass(1);
    expect(await world.run("set-up", ROTATION)).toContain("waiting for the backup of a");
    expect(world.ports.calls).toEqual(["set-up"]);
    world.elect();
    await world.pass(10);
    expect(world.result()).toMatch(/^completed/);
    expect(world.result("@cluster")).toMatch(/^completed: the nodes have a new key/);
    expect(world.ports.calls).toContain("remove former keys");
  });

  test("that fails says that the former key may still work", async () => {
    const world = await OperationWorld.start({});
    world.ports.refuse("remove former keys");
    expect(await world.run("set-up", ROTATION)).toMatch(/^failed: .*former key may still open/);
  });
});
