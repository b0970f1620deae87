/** Restores, moves, reverts and recoveries, through the keeper. */
import { describe, expect, test } from "vitest";

import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { N1, N2, OperationWorld, type Policies } from "../../../../test/backups/operation-world.js";
import { recoveryOf } from "./core/replace/recovery-outlook.js";
import { cancelOperation } from "./requests.js";

const KEEP = { keep: "all" };
const RECOVER = { recover_after: "1m" };
const TO_N2 = { nodeId: N2, mayStop: true };
const LARGE = { Resources: { Reservations: { MemoryBytes: 10 * 2 ** 30 } } };
const ONCE = { RestartPolicy: { Condition: "none" } } as const;
const PINNED = { Placement: { Constraints: ["node.hostname==n1"] } };

/** The backups have the text `old`, and the volumes `new`. */
async function backedUp(policies: Policies = { a: KEEP }, template?: TaskSpec) {
  const world = await OperationWorld.start(policies, template);
  await world.run("backup");
  world.write("new");
  return world;
}

const cancel = (world: OperationWorld) => world.store.update((tx) => cancelOperation(tx, "a"));

describe("a restore", () => {
  test("keeps each former copy, and a revert returns the group to them", async () => {
    const world = await backedUp({ a: KEEP, b: KEEP });
    expect(await world.run("restore")).toMatch(/^completed: a: backup .* is restored on n1; b: /);
    expect(world.ports.calls.at(-1)).toBe("task running on n1");
    world.write("newer");
    await world.run("restore");
    expect(await world.run("revert", { volumes: ["b"] })).toMatch(/^completed/);
    expect(world.disks).toEqual(
      ["a", "b"].flatMap((key) => [`n1 ${key}.kept=new`, `n1 ${key}.kept=old`, `n1 ${key}=newer`]),
    );
    await world.run("revert", { copy: "ida" });
    expect(world.disks.filter((one) => !one.includes("kept"))).toEqual(["n1 a=new", "n1 b=new"]);
  });

  test.each([
    [N1, ["n1 a.kept=new", "n1 a=old", "n1 cache=new"]],
    [N2, ["n1 a.kept=new", "n1 cache.kept=new", "n2 a=old", "n2 cache=new"]],
  ])("on %s keeps the content of a volume without backups", async (nodeId, disks) => {
    const world = await backedUp({ a: KEEP, cache: {} });
    await world.run("restore", { nodeId });
    expect([world.disks, world.running]).toEqual([disks, [`db on ${nodeId}`]]);
  });

  test("keeps the slot for which a shared volume was created", async () => {
    const world = await backedUp();
    await world.addService("cron", { a: {} });
    await world.pass(1);
    expect(await world.run("restore")).toMatch(/^completed/);
    expect(world.ports.find(N1, "a")?.labels["skep.slot"]).toBe("db.1");
  });

  test("names a lost volume without backups, and its advice starts the service", async () => {
    const world = await backedUp({ a: KEEP, cache: {} });
    await world.setState(N1, "down");
    expect(await world.run("restore")).toMatch(
      /restored on n2, but .* volume cache .*`skep node rm --force n1`/,
    );
    expect(world.running).toEqual([]);
    await world.apply({ kind: "remove-node", nodeId: N1 });
    await world.pass(10);
    expect(world.running).toEqual(["db on n2"]);
  });

  test.each([
    [{ snapshotId: "00000001" }, /a: backup 00000001.* b: backup 00000002/],
    [{ untilMs: Date.UTC(2026, 0, 1) }, /a: backup 00000001.* b: backup 00000002/],
    [{}, /a: backup 00000003.* b: backup 00000004/],
    [{ snapshotId: "0000" }, /^failed: .* several backups of a with the id 0000/],
    [{ untilMs: 0 }, /^failed: .* no backup of a up to that time/],
    [
      { volumes: ["other"] },
      /^failed: the repository has no backup of other; no data was changed$/,
    ],
  ])("chooses by %o", async (request, result) => {
    const world = await backedUp({ a: KEEP, b: KEEP });
    await world.run("backup");
    expect(await world.run("restore", request)).toMatch(result);
  });

  test("chooses a backup by the time that is shown for it, in whole seconds", async () => {
    const world = await backedUp();
    const stored = world.ports.stored[0]!;
    const untilMs = stored.snapshot.atMs;
    stored.snapshot = { ...stored.snapshot, atMs: untilMs + 900 };
    expect(await world.run("restore", { untilMs })).toMatch(/^completed/);
  });

  test("does not choose an incomplete backup, not even by its id", async () => {
    const world = await backedUp();
    world.write("unreadable");
    await world.run("backup");
    expect(world.ports.stored).toHaveLength(2);
    expect(await world.run("restore", { snapshotId: "00000002" })).toContain("no backup of a with");
    await world.run("restore");
    expect(world.disks).toEqual(["n1 a.kept=unreadable", "n1 a=old"]);
  });

  test("does not fail because a task has failed on the former copy", async () => {
    const world = await backedUp();
    const taskId = world.view.tasksOfNode(N1)[0]!.id;
    const status = { state: "failed", atMs: 0, message: "" } as const;
    await world.apply({ kind: "observe-task", taskId, status });
    expect(await world.run("restore")).toMatch(/^completed: .* is restored on n1/);
    expect([world.view.task(taskId)?.status.state, world.running]).toEqual([
      "failed",
      ["db on n1"],
    ]);
  });

  test("does not choose another host for a volume that each host has for itself", async () => {
    const world = await OperationWorld.start({});
    for (const node of [N1, N2])
      world.ports.disks.push({
        node,
        id: node,
        name: "a",
        text: node,
        labels: { "skep.slot": `agent.${node}` },
      });
    world.ports.onChange();
    await world.pass(1);
    await world.setState(N1, "down");
    await expect(world.begin("restore")).rejects.toThrow("belongs to node n1: name the node");
  });

  test("warns of a backup that has failed its check", async () => {
    const world = await backedUp();
    world.ports.stored[0]!.text = "bad";
    expect(await world.run("verify")).toBe("failed: the check has failed");
    expect((await world.begin("restore")).warnings.join()).toContain("has failed its check");
    await world.pass(10);
    expect(world.result()).toMatch(/^completed.*warning: .* has failed its check/);
  });

  test("is not repeated by a restored cluster, which removes nothing", async () => {
    const world = await backedUp();
    world.ports.during("seal", () => world.apply({ kind: "update-cluster", epoch: 1 }));
    expect(await world.run("restore")).toMatch(/^failed: the cluster was restored/);
    expect(world.disks).toEqual(["n1 a.scratch=old", "n1 a=new"]);
  });
});

describe("a move", () => {
  test("stops the service only for the last pass and one rename, and waits for no timer", async () => {
    const world = await OperationWorld.start({ a: {} }, ONCE);
    world.ports.during("hold", () => world.write("latest"));
    await world.begin("move", TO_N2);
    await world.pass(0.1);
    expect(world.ports.calls).toEqual([
      "first pass a on n2",
      "hold a on n1",
      "task shutdown on n1",
      "last pass a on n2",
      "seal a on n1",
      "rename a.scratch on n2",
      "task shutdown on n1",
      "task running on n2",
      "discard held a on n1",
    ]);
    expect(world.result()).toBe("completed: volume a moved from n1 to n2: 6B, compared");
    expect(await world.run("move", { nodeId: N2 })).toBe("completed: volume a is on n2 already");
    expect(world.disks).toEqual(["n2 a=latest"]);
    expect(world.ports.find(N2, "a")?.labels["skep.slot"]).toBe("db.1");
  });

  test("takes a group from a drained node, without leave to stop", async () => {
    const world = await OperationWorld.start({ a: {}, b: {} });
    await world.setAvailability(N1, "drain");
    expect(await world.run("move", { nodeId: N2 })).toMatch(/^completed/);
    expect([world.disks, world.running]).toEqual([["n2 a=old", "n2 b=old"], ["db on n2"]]);
  });

  test.each<[string, (world: OperationWorld) => unknown]>([
    ["is in use by db.1", () => undefined],
    ["node n2 is down", (world) => world.setState(N2, "down")],
    ["node n1 is down", (world) => world.setState(N1, "down")],
    ["n2, which is drained", (world) => world.setAvailability(N2, "drain")],
    ["service web exclude node n2", (world) => world.addService("web", { a: {} }, PINNED)],
    ["which lacks 4 GiB", (world) => world.addService("web", { a: {} }, LARGE)],
    [
      "has options of its driver",
      ({ ports }) => (ports.disks[0]!.options = { device: "/dev/sdb" }),
    ],
  ])("is refused: %s", async (message, prepare) => {
    const world = await OperationWorld.start({ a: {} }, LARGE);
    await prepare(world);
    world.ports.onChange();
    await world.pass(0);
    await expect(world.begin("move", { nodeId: N2 })).rejects.toThrow(message);
  });

  test.each([
    [/bring it back$/, () => OperationWorld.start({ a: KEEP })],
    [/bring it back, or use a backup with `skep backup restore a`$/, backedUp],
  ])("from a node that is down, advises only what works: %s", async (advice, start) => {
    const world = await start();
    await world.setState(N1, "down");
    await expect(world.begin("move", TO_N2)).rejects.toThrow(advice);
  });

  test.each<[RegExp, (world: OperationWorld) => unknown]>([
    [
      /^completed: .* the original is kept: no hold/,
      ({ ports }) => ports.refuse("discard held", "no hold"),
    ],
    [/^failed: .* moved .*, but service db fails/, (world) => (world.crashesOn = N2)],
    [
      /^failed: .* moved .*, but it was cancelled/,
      (world) => world.ports.during("rename", () => cancel(world)),
    ],
  ])("keeps the original: %s", async (result, prepare) => {
    const world = await OperationWorld.start({ a: {} });
    prepare(world);
    expect(await world.run("move", TO_N2)).toMatch(result);
    expect(world.result()).toContain("the former content is in the volume a.kept ");
    expect(world.disks).toEqual(["n1 a.kept=old", "n2 a=old"]);
  });

  test("removes its scratch copy from a target that returns later", async () => {
    const world = await OperationWorld.start({ a: {} });
    world.ports.during("seal", () => world.setState(N2, "down"));
    expect([await world.run("move", TO_N2), world.running]).toEqual([
      "failed: node n2 is down",
      ["db on n1"],
    ]);
    await world.setState(N2, "ready");
    await world.pass(1);
    expect(world.disks).toEqual(["n1 a=old"]);
  });
});

describe.each([
  ["backup", ["list", "first pass", "hold", "last pass", "upload"], [], ["n1 a=new"]],
  [
    "restore",
    ["list", "create", "download", "hold", "seal"],
    ["rename a ", "rename a.scratch"],
    ["n1 a.kept=new", "n1 a=old"],
  ],
  ["move", ["first pass", "hold", "last pass", "seal"], ["rename", "discard held"], ["n2 a=new"]],
] as const)("each step of a %s", (kind, early, late, disks) => {
  const request = kind === "move" ? TO_N2 : {};
  const effect = kind === "restore" ? "; no data was changed" : "";

  test.each(early)("changes nothing if it fails or is cancelled: %s", async (call) => {
    const world = await backedUp({ a: { stop: "true" } });
    world.ports.refuse(call);
    expect(await world.run(kind, request)).toBe(`failed: it has failed${effect}`);
    world.ports.during(call, () => cancel(world));
    expect(await world.run(kind, request)).toBe(`failed: it was cancelled${effect}`);
    expect([world.disks, world.running]).toEqual([["n1 a=new"], ["db on n1"]]);
    expect(world.ports.unclosed()).toEqual([]);
  });

  test.each([...early, ...late])("is finished by the next leader: %s", async (call) => {
    const world = await backedUp({ a: { stop: "true" } });
    world.ports.during(call, () => world.elect());
    expect(await world.run(kind, request)).toMatch(/^completed/);
    expect([world.disks, world.running.length, world.ports.unclosed()]).toEqual([disks, 1, []]);
    expect(world.ports.stored[0]?.text).toBe(kind === "backup" ? "new" : "old");
  });
});

describe("a recovery", () => {
  test("waits for the longest time of its group, and keeps the copies of a host that returns", async () => {
    const world = await backedUp({ a: RECOVER, b: { recover_after: "2m" } });
    await world.setState(N1, "down");
    await world.pass(119);
    expect(world.running).toEqual([]);
    await world.pass(10);
    await world.setState(N1, "ready");
    await world.pass(1);
    expect(world.running).toEqual(["db on n2"]);
    expect(world.disks).toEqual(["n1 a.kept=new", "n1 b.kept=new", "n2 a=old", "n2 b=old"]);
    await world.run("revert");
    expect([world.running, world.ports.find(N1, "b")?.text]).toEqual([["db on n1"], "new"]);
  });

  const image = { ContainerSpec: { Image: `skep.internal/web@sha256:${"0".repeat(64)}` } };
  test.each<[string, (world: OperationWorld) => Promise<unknown>]>([
    ["volume cache has no recover_after", (world) => world.addService("web", { a: {}, cache: {} })],
    ["volume b has no backup", (world) => world.addService("web", { a: {}, b: RECOVER })],
    ["service web exclude node n2", (world) => world.addService("web", { a: {} }, PINNED)],
    ["which lacks 4 GiB", (world) => world.addService("web", { a: {} }, LARGE)],
    ["has the image of service web", (world) => world.addService("web", { a: {} }, image)],
    ["web is not restarted", (world) => world.addService("web", { a: {} }, ONCE)],
    ["drained for maintenance", (world) => world.setAvailability(N1, "drain")],
    ["paused for maintenance", (world) => world.setAvailability(N1, "pause")],
    [
      "have failed their check",
      (world) => {
        world.ports.stored[0]!.text = "bad";
        return world.run("verify");
      },
    ],
    [
      "are of an earlier content",
      (world) => {
        for (const one of world.ports.stored) one.snapshot = { ...one.snapshot, lineage: "other" };
        return world.run("list", { volumes: ["@cluster"] });
      },
    ],
  ])("does not begin: %s", async (reason, prepare) => {
    const world = await backedUp({ a: RECOVER }, LARGE);
    expect(recoveryOf(world.view, "a")).toMatchObject({ kind: "recovers", nodeId: N2 });
    await prepare(world);
    await world.pass(0);
    const before = world.result();
    await world.setState(N1, "down");
    await world.pass(90);
    expect(JSON.stringify(recoveryOf(world.view, "a"))).toContain(reason);
    expect(world.result()).toBe(before);
  });

  test.each<[string, (world: OperationWorld) => unknown]>([
    ["has returned in time", (world) => world.setState(N1, "ready")],
    ["n2, which is drained", (world) => world.setAvailability(N2, "drain")],
    ["has no recover_after", (world) => world.setPolicies({ a: KEEP })],
  ])("is abandoned: %s", async (reason, act) => {
    const world = await backedUp({ a: RECOVER });
    world.ports.during("download", () => act(world));
    await world.setState(N1, "down");
    await world.pass(70);
    expect(world.result()).toContain(reason);
    expect(world.disks).toEqual(["n1 a=new"]);
  });

  test("also follows the removal of the node", async () => {
    const world = await backedUp({ a: RECOVER });
    await world.setState(N1, "down");
    await world.apply({ kind: "remove-node", nodeId: N1 });
    await world.pass(70);
    expect([world.running, world.ports.find(N2, "a")?.text]).toEqual([["db on n2"], "old"]);
  });

  test("is reverted when the host returns, if the service has never run on it", async () => {
    const world = await backedUp({ a: RECOVER, b: RECOVER });
    world.crashesOn = N2;
    await world.setState(N1, "down");
    await world.pass(70);
    world.elect();
    await world.setState(N1, "ready");
    await world.pass(20);
    expect(world.running).toEqual(["db on n1"]);
    expect(world.disks).toEqual(["n1 a=new", "n1 b=new", "n2 a.kept=old", "n2 b.kept=old"]);
  });

  test.each([
    ["is reverted if only a reader has run on it", true, ["n1 a=new", "n2 a.kept=old"]],
    ["stays if another service has written to it", false, ["n1 a.kept=new", "n2 a=old"]],
  ])("%s", async (_title, ReadOnly, disks) => {
    const world = await backedUp({ a: RECOVER });
    const Mounts = [{ Type: "volume", Source: "a", Target: "/a", ReadOnly } as const];
    await world.addService("web", { a: {} }, { ContainerSpec: { Mounts } });
    await world.pass(1);
    [world.crashesOn, world.survivor] = [N2, "web"];
    await world.setState(N1, "down");
    await world.pass(90);
    await world.setState(N1, "ready");
    await world.pass(20);
    expect(world.disks).toEqual(disks);
  });

  test("stays if the service fails only after it has run on it", async () => {
    const world = await backedUp({ a: RECOVER });
    await world.setState(N1, "down");
    await world.pass(80);
    world.crashesOn = N2;
    const taskId = world.view.tasksOfNode(N2)[0]!.id;
    await world.apply({
      kind: "observe-task",
      taskId,
      status: { state: "failed", atMs: 0, message: "" },
    });
    await world.setState(N1, "ready");
    await world.pass(20);
    expect([world.running, world.disks]).toEqual([[], ["n1 a.kept=new", "n2 a=old"]]);
  });

  test("counts its time from the end of a maintenance, and pauses after a failure", async () => {
    const world = await backedUp({ a: RECOVER });
    await world.setAvailability(N1, "drain");
    await world.setState(N1, "down");
    await world.pass(600);
    await world.setAvailability(N1, "active");
    world.ports.refuse("download");
    await world.pass(179);
    expect(world.result()).toBe("failed: it has failed; no data was changed");
    await world.pass(10);
    expect(world.running).toEqual(["db on n2"]);
  });
});
