/** How the leader chooses, keeps and changes the standby of a set, and what the nodes are told. */
import { describe, expect, test } from "vitest";

import { standbyOutlook } from "../../manager/features/volumes/operations/core/standbys/standby-outlook.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { NodeId } from "../../shared/model/ids.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { N1, N2 } from "../backups/operation-world.js";
import { asking, RecordsWorld } from "./records-world.js";

const N3 = "n3" as NodeId;

describe("the first standby", () => {
  const snapshots = { Replications: { a: { HasSnapshots: true, Received: { CopyID: "former" } } } };
  test.each<[string, string, NodeDescription, string]>([
    ["has snapshots", "n4", snapshots, "n4"],
    ["cannot have a pool", "n2", { Pool: { Unavailable: "no btrfs" } }, "n3"],
    ["has a pool that fails", "n2", { ...snapshots, Pool: { Error: "read-only" } }, "n3"],
    ["has a low pool", "n2", { Pool: { Room: "low" } }, "n3"],
    ["has a low pool with snapshots", "n4", { ...snapshots, Pool: { Room: "low" } }, "n4"],
    ["takes no tasks", "n2", { Disk: { Full: "1% free" } }, "n3"],
    ["has another volume of that name", "n2", { Pool: {} }, "n3"],
  ])("if a node %s", async (name, node, description, expected) => {
    const site = await RecordsWorld.start("a");
    const foreign = { node, id: "x", name: "a", text: "", labels: { "skep.slot": "x.1" } };
    if (name.includes("another volume")) site.world.ports.disks.push(foreign);
    await site.describe(node, description);
    await site.label("db", asking("a"));
    expect(site.standby()).toBe(expected);
  });

  test("is in another zone", async () => {
    const site = await RecordsWorld.start("a");
    for (const [id, zone] of Object.entries({ n1: "east", n2: "east", n4: "west" }))
      await site.world.apply({
        kind: "update-node",
        nodeId: id as NodeId,
        spec: { Labels: { zone } },
      });
    await site.label("db", asking("a"));
    expect(site.standby()).toBe("n4");
  });
});

test("a moment of the current copy, as a former primary has, counts for more than older snapshots", async () => {
  const site = await RecordsWorld.startWithStandby();
  await site.report("n3", "a", { HasSnapshots: true, Received: { CopyID: "former" } });
  await site.receive("n4", "a");
  await site.setState("n2", "down");
  expect(site.standby()).toBe("n4");
});

test("nothing is written while all is well, also by a new leader", async () => {
  const site = await RecordsWorld.startWithStandby();
  const { sequence } = site.world.view;
  await site.world.pass(600);
  site.world.elect();
  await site.world.pass(600);
  expect([site.world.view.sequence, site.world.ports.calls]).toEqual([sequence, []]);
});

describe("a standby that is down", () => {
  test("is replaced at once, with a new lease", async () => {
    const site = await RecordsWorld.startWithStandby();
    const { leaseId } = site.volume().standby!.node!;
    await site.setState("n2", "down");
    expect(site.standby()).toBe("n3");
    expect(site.volume().standby!.node!.leaseId).not.toBe(leaseId);
    await site.setState("n2", "ready");
    await site.world.pass(600);
    expect(site.standby()).toBe("n3");
  });

  test("is dropped with its lease if no node can replace it", async () => {
    const site = await RecordsWorld.startWithStandby();
    for (const node of ["n3", "n4", "n2"]) await site.setState(node, "down");
    const copyId = currentCopy(site.volume())!.id;
    expect([...site.pools()]).toEqual([["n1", { replications: [], currentCopies: [copyId] }]]);
    expect(standbyOutlook(site.world.view, "a")).toBe(
      "no node can be its standby: node n2 is down; node n3 is down; node n4 is down",
    );
  });

  test("stays while its primary is silent, and then down", async () => {
    const site = await RecordsWorld.startWithStandby();
    const before = site.volume().standby;
    site.world.ports.hang("moments on n1");
    await site.setState("n2", "down");
    await site.setState("n1", "down");
    await site.world.pass(600);
    expect(site.volume().standby).toEqual(before);
  });

  test("is replaced although the first question to its primary gets no answer", async () => {
    const site = await RecordsWorld.startWithStandby();
    site.world.ports.hang("moments on n1");
    await site.setState("n2", "down");
    expect(site.standby()).toBe("n2");
    await site.world.pass(11);
    expect(site.standby()).toBe("n3");
  });

  test("is not dropped on an answer that the primary gave earlier", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.setState("n2", "down");
    await site.world.pass(2);
    site.world.ports.hang("moments on n1");
    await site.setState("n3", "down");
    expect(site.standby()).toBe("n3");
  });

  test.each([
    [120, "n2"],
    [320, "n3"],
  ])("for a reboot of %d s is followed by %s", async (seconds, expected) => {
    const site = await RecordsWorld.startWithStandby();
    await site.setState("n2", "shuts down");
    expect(site.standby()).toBe("wanted");
    await site.world.pass(seconds);
    await site.setState("n2", "ready");
    expect(site.standby()).toBe(expected);
  });
});

describe("a standby that no longer fits", () => {
  test("stays through a short drain", async () => {
    const site = await RecordsWorld.startWithStandby();
    const before = site.volume().standby;
    await site.world.setAvailability(N2, "drain");
    await site.world.pass(240);
    expect(standbyOutlook(site.world.view, "a")).toBe("node n2 is drained");
    await site.world.setAvailability(N2, "active");
    await site.world.pass(600);
    expect(site.volume().standby).toEqual(before);
  });

  test("keeps the lease until its successor has a fresh moment", async () => {
    const site = await RecordsWorld.startWithStandby();
    const { copyId, leaseId } = site.volume().standby!.node!;
    await site.world.setAvailability(N2, "drain");
    await site.world.pass(320);
    expect(site.standby()).toBe("n2 → n3");
    const volume = { key: "a", name: "a", copyId };
    const common = { primaryId: "n1", setName: "slot.db.1" };
    const [leased, next] = [
      { ...common, receiverId: "n2", address: "n2:2377", volumes: [{ ...volume, leaseId }] },
      { ...common, receiverId: "n3", address: "n3:2377", volumes: [volume] },
    ];
    expect(Object.fromEntries(site.pools())).toEqual({
      n1: { replications: [leased, next], currentCopies: [copyId] },
      n2: { replications: [leased], currentCopies: [] },
      n3: { replications: [next], currentCopies: [] },
    });
    await site.world.setAvailability(N2, "active");
    let duringRound = "";
    site.world.ports.during("round on n1", () => (duringRound = site.standby()));
    await site.receive("n3", "a");
    expect([duringRound, site.standby()]).toEqual(["n2 → n3", "n3"]);
  });

  test("gets another successor if the first one is lost", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.describe("n2", { Pool: { Room: "full" } });
    await site.world.pass(70);
    await site.setState("n3", "down");
    await site.world.pass(70);
    expect(site.standby()).toBe("n2 → n4");
  });

  test("stays if no other node fits", async () => {
    const site = await RecordsWorld.startWithStandby();
    for (const id of ["n2", "n3", "n4"]) await site.world.setAvailability(id as NodeId, "pause");
    await site.world.pass(1_000);
    expect(site.standby()).toBe("n2");
  });
});

test("sets that have merged come to one standby without a gap", async () => {
  const site = await RecordsWorld.startWithStandby();
  await site.addService("web", ["b"], asking("b"));
  await site.label("db", { ...asking("a"), [STACK_LABEL]: "shop" });
  await site.label("web", { ...asking("b"), [STACK_LABEL]: "shop" });
  expect([site.standby("a"), site.standby("b")]).toEqual(["n2", "n3 → n2"]);
  await site.receive("n2", "b");
  expect([site.standby("a"), site.standby("b")]).toEqual(["n2", "n2"]);
});

test("the target of a move receives rounds, and the standby stays meanwhile", async () => {
  const site = await RecordsWorld.startWithStandby();
  site.world.ports.hang("");
  await site.world.begin("move", { nodeId: N3, mayStop: true });
  await site.world.pass(1);
  await site.setState("n2", "down");
  const { replications } = site.pools().get(N1)!;
  expect(
    replications.map(({ receiverId, volumes }) => [receiverId, "leaseId" in volumes[0]!]),
  ).toEqual([
    ["n2", true],
    ["n3", false],
  ]);
});
