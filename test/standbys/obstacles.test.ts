// What keeps, and what must not keep, a set from its standby.
import { describe, expect, test } from "vitest";

import { planStandbys } from "../../manager/features/volumes/standbys/core/standby-plan.js";
import {
  allOperations,
  backupLogOf,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { NodeId } from "../../shared/model/ids.js";
import { N1, N2 } from "../backups/operation-world.js";
import { asking, RecordsWorld } from "./records-world.js";
import { StandbyWorld } from "./standby-world.js";

const ON_N2 = ["db on n2", "web on n2"];

describe("a manager that the quorum needs", () => {
  async function withManagers(managers: readonly string[], removed: readonly string[] = []) {
    const site = await RecordsWorld.start("a");
    const { world } = site;
    for (const id of removed) await site.removeNode(id);
    for (const id of managers) {
      const manager = { memberId: id, address: "" };
      await world.apply({ kind: "update-node", nodeId: id as NodeId, spec: { Role: "manager" } });
      await world.apply({ kind: "set-manager", nodeId: id as NodeId, manager });
    }
    const before = [...world.view.services()];
    await site.label("db", asking("a"));
    const { warnings } = planStandbys(world.view, { before, changed: world.view.services() });
    return [site.standby(), ...warnings];
  }

  test("is not the standby while another node fits", async () => {
    expect(await withManagers(["n2"])).toEqual(["n3"]);
    expect(await withManagers(["n2", "n3", "n4"])).toEqual(["n2"]);
  });

  test("is named by the plan if it is the primary, or the only other host", async () => {
    expect(await withManagers(["n1"])).toEqual([
      "n2",
      expect.stringContaining("no standby takes over from n1"),
    ]);
    expect(await withManagers(["n2"], ["n3", "n4"])).toEqual([
      "n2",
      expect.stringContaining("with the standby on n2, the loss of that host"),
    ]);
  });
});

describe("without working rounds", () => {
  test("a drain copies the files", async () => {
    const site = await StandbyWorld.start();
    site.apart.add("n1");
    site.errors.set("n1", "the connection was refused");
    await site.world.pass(2);
    site.world.write("last");
    await site.world.setAvailability(N1, "drain");
    await site.world.pass(20);
    expect([site.world.running, site.world.disks]).toEqual([ON_N2, ["n2 a=last", "n2 b=last"]]);
  });

  test.each([{ Room: "full" }, { Error: "it is read-only" }] as const)(
    "a move to a pool with %o copies the files, and needs consent to its stop",
    async (Pool) => {
      const { world } = await StandbyWorld.start();
      world.ports.described["n2"] = { Pool };
      await world.pass(1);
      await expect(world.begin("move", { nodeId: N2 })).rejects.toThrow("add --stop");
      expect(await world.run("move", { nodeId: N2, mayStop: true })).toMatch(
        /^completed.*compared/,
      );
    },
  );

  test("a move that has begun with rounds keeps to them", async () => {
    const site = await StandbyWorld.start();
    const { world } = site;
    world.ports.during("round", async () => {
      site.errors.set("n1", "the connection was refused");
      await world.clock.sleep(1_500, new AbortController().signal);
    });
    expect(await world.run("move", { nodeId: "n3" as NodeId, mayStop: true })).toBe(
      "completed: volume a moved from n1 to n3",
    );
  });
});

describe("a backup that uploads", () => {
  async function uploading(by: "schedule" | "user") {
    const services = { db: { a: by === "schedule" ? { schedule: "* * * * *" } : { keep: "all" } } };
    const site = await StandbyWorld.start({ hasApi: true, services });
    const { world } = site;
    world.ports.hang("upload a");
    if (by === "user") await world.begin("backup");
    const running = () =>
      allOperations(world.view).filter(({ operation }) => operation === "backup");
    for (let tries = 0; tries < 12 && running().length === 0; tries++) await world.pass(10);
    await world.pass(2);
    expect(running()).toMatchObject([{ by }]);
    return site;
  }

  test.each([
    ["schedule", "db on n2"],
    ["user", "db on n1"],
  ] as const)("by a %s leaves a drain with %s", async (by, running) => {
    const { world } = await uploading(by);
    await world.setAvailability(N1, "drain");
    await world.pass(5);
    expect(world.running).toEqual([running]);
  });

  test.each<[string, (site: StandbyWorld) => Promise<unknown>]>([
    ["drain", ({ world }) => world.setAvailability(N1, "drain")],
    [
      "handover",
      ({ world }) =>
        world.api!.post("/skep/v1/nodes/n1/handover", { Successor: "n3", Volumes: ["a"] }),
    ],
  ])("by a schedule makes way for a %s without a failure, and is repeated", async (_, leave) => {
    const site = await uploading("schedule");
    const { world } = site;
    await leave(site);
    await world.pass(20);
    expect(world.running).toEqual(["db on n2"]);
    const { history } = backupLogOf(world.view, "a");
    const backups = history.filter(({ operation }) => operation === "backup");
    expect(backups).toMatchObject([{ by: "schedule", result: "completed" }]);
  });
});

test("a drain moves a set that awaits the return of its standby, and stops no task before", async () => {
  const site = await StandbyWorld.start();
  const { world } = site;
  await world.setAvailability(N1, "drain");
  await world.pass(20);
  expect([world.running, site.standby()]).toEqual([ON_N2, undefined]);
  await world.setAvailability(N2, "drain");
  await world.pass(5);
  expect(world.running).toEqual(["db on n3", "web on n3"]);
});

test("a takeover leaves out a group whose service cannot start on the standby", async () => {
  const site = await StandbyWorld.start();
  const { world } = site;
  await site.addService("once", { c: {} }, { RestartPolicy: { Condition: "none" } });
  await world.pass(10);
  await site.lose("n1");
  await world.pass(10);
  expect(world.running).toEqual(ON_N2);
  expect(world.ports.find("n2", "c")).toBeUndefined();
});

test("the leader logs a takeover with its hosts and the standby's age", async () => {
  const site = await StandbyWorld.start();
  const { world } = site;
  site.apart.add("n1");
  await world.pass(20);
  world.logged.length = 0;
  await site.lose("n1");
  await world.pass(10);
  const takeover = { volumes: ["a", "b"], node: "n2" };
  expect(world.logged.filter((line) => "operationId" in line)).toMatchObject([
    { ...takeover, msg: "a failover began", from: "n1" },
    {
      ...takeover,
      msg: "a standby took over",
      from: "n1",
      standbyAgeMs: expect.toSatisfy((ms: number) => ms > 20_000 && ms < 35_000),
    },
    { ...takeover, msg: "a failover ended", result: "completed" },
  ]);
});
