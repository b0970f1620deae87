/** Which volumes get the policy, and how they come into the pool. */
import { expect, test } from "vitest";

import { standbyOutlook } from "../../manager/features/volumes/operations/core/standbys/standby-outlook.js";
import { allOperations } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { setOf } from "../../manager/scheduling/volumes/core/lookup/standby-sets.js";
import { VOLUMES } from "../../shared/model/settings/table/volumes.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { asking, RecordsWorld } from "./records-world.js";

test("a group is moved into its node's pool with one stop, and gets a standby", async () => {
  const site = await RecordsWorld.start("a", "b");
  const { world } = site;
  world.ports.calls.length = 0;
  world.ports.during("hold", () => world.write("late"));
  await site.label("db", asking("a"));
  expect(world.ports.calls).toEqual([
    "first pass a on n1",
    "first pass b on n1",
    "hold a,b on n1",
    "task shutdown on n1",
    "last pass a on n1",
    "last pass b on n1",
    "seal a,b on n1",
    "rename a on n1",
    "rename b on n1",
    "rename a.scratch on n1",
    "rename b.scratch on n1",
    "task running on n1",
    "discard a.kept on n1",
    "discard b.kept on n1",
  ]);
  expect(world.disks).toEqual(["n1 a=late", "n1 b=late"]);
  expect(world.ports.disks.map(({ isPooled }) => isPooled)).toEqual([true, true]);
  expect(world.result()).toContain("completed: volume a moved into the pool of n1");
  expect([site.standby("a"), site.standby("b")]).toEqual(["n2", "n2"]);
  expect(standbyOutlook(world.view, "a")).toBeUndefined();
});

test("a failed conversion changes nothing, is shown, and is repeated ever more rarely", async () => {
  const site = await RecordsWorld.start("a");
  const { world } = site;
  world.ports.refuse("last pass", "the pool is broken");
  await site.label("db", asking("a"));
  expect([world.disks, world.running]).toEqual([["n1 a=old"], ["db on n1"]]);
  expect(site.volume().backups.history).toMatchObject([{ by: "standby", result: "failed" }]);
  expect(standbyOutlook(world.view, "a")).toBe(
    "it is not in the pool yet: the last attempt has failed: the pool is broken",
  );
  world.ports.refuse("first pass");
  await world.pass(280);
  expect(site.volume().backups.history).toHaveLength(1);
  await world.pass(500);
  expect(site.volume().backups.history).toHaveLength(2);
  await world.pass(150);
  expect(site.standby()).toBe("n2");
});

test("the original is kept if the service fails on the pooled copy", async () => {
  const site = await RecordsWorld.start("a");
  site.world.ports.during("seal", () => (site.world.crashesOn = "n1" as never));
  await site.label("db", asking("a"));
  expect(site.world.disks).toEqual(["n1 a.kept=old", "n1 a=old"]);
  expect(site.world.result()).toContain("the former content is in the volume a.kept");
});

test("a conversion without room fails before it stops anything, and takes no other node", async () => {
  const site = await RecordsWorld.start("a");
  site.world.ports.freeBytes = { n1: 100, n2: 10_000 };
  site.world.ports.calls.length = 0;
  await site.label("db", asking("a"));
  expect(site.world.result()).toContain("failed: there is no room");
  expect(site.world.ports.calls).toEqual([]);
});

test("a conversion waits for a task that the service can spare", async () => {
  const site = await RecordsWorld.start("a");
  await site.label("db", { ...asking("a"), "skep.min-available": "1" });
  expect(allOperations(site.world.view)).toEqual([]);
  expect(standbyOutlook(site.world.view, "a")).toContain("needs 1 ready task");
  expect(site.world.ports.calls).not.toContain("task shutdown on n1");
});

test("a host without a pool is not stopped, and says why", async () => {
  const site = await RecordsWorld.start("a");
  await site.describe("n1", { Pool: { Unavailable: "install btrfs-progs" } });
  await site.label("db", asking("a"));
  expect(site.volume().backups.history).toEqual([]);
  expect(standbyOutlook(site.world.view, "a")).toBe(
    "it is not in the pool yet: node n1 cannot have a pool: install btrfs-progs",
  );
  await site.describe("n1", { Pool: {} });
  await site.world.pass(10);
  expect(site.standby()).toBe("n2");
});

test("the policy reaches the whole group and no further, and leaves it again", async () => {
  const site = await RecordsWorld.start("a", "b");
  await site.addService("web", ["b", "c"]);
  await site.addService("cron", ["c", "d"]);
  await site.addService("other", ["e"]);
  const standbys = () => ["a", "b", "c", "d", "e"].map((key) => site.standby(key));
  await site.label("db", { ...asking("a"), "skep.standby.a.max_age": "5m" });
  expect(standbys()).toEqual(["n2", "n2", "n2", "n2", "off"]);
  expect(site.volume("d").standby?.maxAgeMs).toBe(300_000);
  await site.removeService("web");
  expect(standbys()).toEqual(["n2", "n2", "off", "off", "off"]);
  await site.label("db", {});
  expect(standbys()).toEqual(["off", "off", "off", "off", "off"]);
});

test.each<[string, (site: RecordsWorld) => Promise<void>]>([
  [
    "with options of its driver",
    async (site) => {
      site.world.ports.find("n1", "a")!.options = { device: "/dev/sdb" };
      await site.label("db", asking("a"));
    },
  ],
  [
    "that is replicated",
    (site) => site.label("db", { ...asking("a"), [VOLUMES.labels.replicated]: "true" }),
  ],
  [
    "of a global service",
    async ({ world }) => {
      const { frame, id: serviceId, revision } = world.view.serviceByName("db")!;
      const global = { ...frame, Labels: asking("a"), Mode: { Global: {} } };
      await world.apply({ kind: "update-service", serviceId, revision, frame: global });
    },
  ],
])("a volume %s gets no policy", async (_name, ask) => {
  const site = await RecordsWorld.start("a");
  await ask(site);
  expect([site.standby(), site.volume().backups.history]).toEqual(["off", []]);
});

test("the volumes of a stack on one node are a set with one standby", async () => {
  const site = await RecordsWorld.start("a");
  const stack = { [STACK_LABEL]: "shop" };
  await site.label("db", { ...asking("a"), ...stack });
  await site.addService("web", ["b"], { ...asking("b"), ...stack });
  await site.addService("other", ["c"], asking("c"));
  expect(setOf(site.world.view, "b").map(({ key }) => key)).toEqual(["a", "b"]);
  expect(["a", "b", "c"].map((key) => site.standby(key))).toEqual(["n2", "n2", "n3"]);
});

test("the first service that asks for a standby raises the format", async () => {
  const site = await RecordsWorld.start("a");
  await site.describe("n1", { Pool: { Unavailable: "none" } });
  expect(site.world.store.stateFormat).toBeLessThan(11);
  await site.label("db", asking("not-mounted"));
  expect(site.world.store.stateFormat).toBe(11);
});
