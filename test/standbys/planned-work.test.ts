// Moves, drains and backups of volumes with a standby, through the leader's real loops.
import { describe, expect, test } from "vitest";

import { cancelOperation } from "../../manager/features/volumes/operations/requests.js";
import type { DrainPlan } from "../../shared/docker-api/maintenance.js";
import type { NodeId } from "../../shared/model/ids.js";
import { ROUTER_MARK, ROUTER_SERVICE } from "../../shared/model/router.js";
import { N1, N2, type OperationWorld } from "../backups/operation-world.js";
import { sampleService, sampleTask } from "../samples/objects.js";
import { StandbyWorld } from "./standby-world.js";

const N3 = "n3" as NodeId;
const STEPS = ["round", "hold", "last round", "clone", "seal"];
const ON_N1 = ["db on n1", "web on n1"];
const ON_N2 = ["db on n2", "web on n2"];
const GIB = { Resources: { Reservations: { MemoryBytes: 2 ** 30 } } };

async function planOf(world: OperationWorld, Nodes: string[]): Promise<DrainPlan> {
  return (await world.api!.post("/skep/v1/drain/plan", { Nodes })).json as DrainPlan;
}

describe("a move", () => {
  test("goes to the standby in rounds, needs no room, and loses nothing", async () => {
    const site = await StandbyWorld.start({ hasApi: true });
    const { world } = site;
    world.ports.freeBytes = { n2: 0 };
    world.ports.during("hold", () => world.write("last"));
    const { stderr, stdout } = await world.skep("volume move --to n2 a");
    expect(stderr).toMatch(/^Warning: volume b stays on n1, .* `skep volume move --to n2 b`\n$/);
    expect(stdout).toContain("volume a moved from n1 to n2");
    expect(world.ports.calls).toEqual([
      "round on n1",
      "hold a on n1",
      "task shutdown on n1",
      "last round on n1",
      "clone a.scratch on n2",
      "seal a on n1",
      "rename a.scratch on n2",
      "task shutdown on n1",
      "task running on n2",
      "discard held a on n1",
    ]);
    expect(world.disks).toEqual(["n1 b=last", "n2 a=last"]);
    expect([site.standby("a"), site.standby("b")]).toEqual(["n1", "n2"]);
  });

  test("that names no node takes the whole set to its standby", async () => {
    const site = await StandbyWorld.start({ hasApi: true });
    const { world } = site;
    world.ports.during("hold", () => world.write("last"));
    expect(await world.skep("volume move b")).toMatchObject({ status: 0, stderr: "" });
    expect([world.running, world.disks]).toEqual([ON_N2, ["n2 a=last", "n2 b=last"]]);
    expect([site.standby("a"), site.standby("b")]).toEqual(["n1", "n1"]);
  });

  test("without a standby needs its node", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true, nodes: ["n1"] });
    expect((await world.skep("volume move a")).stderr).toContain("name the node that gets it");
  });

  test("repeats a slow round while the services run", async () => {
    const { world } = await StandbyWorld.start();
    world.ports.during("round", () => world.clock.sleep(5_000, new AbortController().signal));
    expect(await world.run("move", { nodeId: N3 })).toBe("completed: volume a moved from n1 to n3");
    expect(world.ports.calls.slice(0, 3)).toEqual(["round on n1", "round on n1", "hold a on n1"]);
  });

  test("to a node without snapshots checks its room", async () => {
    const { world } = await StandbyWorld.start();
    world.ports.freeBytes = { n3: 0 };
    expect(await world.run("move", { nodeId: N3 })).toContain("there is no room for the move");
  });

  test("to a node without a pool copies the files, and needs consent to its stop", async () => {
    const { world } = await StandbyWorld.start();
    world.ports.described["n3"] = { Pool: { Unavailable: "it has no btrfs" } };
    await world.pass(1);
    await expect(world.begin("move", { nodeId: N3 })).rejects.toThrow("add --stop");
    expect(await world.run("move", { nodeId: N3, mayStop: true })).toMatch(/^completed.*compared/);
    expect(world.ports.find("n3", "a")?.isPooled).toBe(false);
  });

  test.each(STEPS)("takes later writes along after a change of leader during %s", async (step) => {
    const { world } = await StandbyWorld.start();
    world.ports.hang(step);
    await world.run("move", { nodeId: N2 });
    world.ports.during("round", () => world.write("later"));
    world.elect();
    await world.pass(10);
    expect(world.result()).toMatch(/^completed/);
    expect(world.disks).toEqual(["n1 b=later", "n2 a=later"]);
  });

  describe.each(STEPS)("during %s", (step) => {
    test.each(["cancellation", "failure", "lost target"])("a %s changes nothing", async (event) => {
      const site = await StandbyWorld.start();
      const { world } = site;
      const cancel = () => world.store.update((tx) => cancelOperation(tx, "a"));
      if (event === "failure") world.ports.refuse(step);
      else world.ports.during(step, event === "cancellation" ? cancel : () => site.lose("n2"));
      expect(await world.run("move", { nodeId: N2 })).toMatch(/^failed/);
      await site.bringBack("n2");
      await world.pass(5);
      expect([world.running, world.disks]).toEqual([ON_N1, ["n1 a=old", "n1 b=old"]]);
    });

    test("a lost primary is recovered", async () => {
      const site = await StandbyWorld.start();
      site.world.ports.during(step, () => site.lose("n1"));
      await site.world.run("move", { nodeId: N2 });
      expect(site.world.running).toEqual(ON_N2);
    });
  });
});

describe("a drain", () => {
  test("of Docker's kind moves the set, whose tasks run until the last round", async () => {
    const site = await StandbyWorld.start();
    const { world } = site;
    let runningInRound: string[] = [];
    world.ports.during("round", async () => {
      await world.clock.sleep(1_500, new AbortController().signal);
      runningInRound = world.running;
    });
    await world.setAvailability(N1, "drain");
    await world.pass(2);
    expect([runningInRound, world.running]).toEqual([ON_N1, ON_N2]);
    expect(world.ports.calls).toContain("hold a,b on n1");
    expect(world.disks).toEqual(["n2 a=old", "n2 b=old"]);
  });

  test.each(["--wait", "--take-volumes"])("with %s is predicted and awaited", async (flag) => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    world.ports.during(
      "discard",
      () => new Promise<void>((done) => world.clock.after(9_000, done)),
    );
    const { status, stdout } = await world.skep(`node drain ${flag} n1`);
    expect(stdout).toContain("the volume a with b moves to n2\n  db.1 moves to another node\n");
    expect(stdout).toContain("INTERRUPTED: db is down until it has started on another node");
    expect([status, world.running, world.disks]).toEqual([0, ON_N2, ["n2 a=old", "n2 b=old"]]);
  });

  test("without a flag does not announce a stop", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    expect((await world.skep("node drain n1")).stderr).toMatch(
      /^The volume a with b moves to n2, and its tasks follow.\n(The drain waits.*\n)?$/,
    );
    expect(world.running).toEqual(ON_N2);
  });

  describe("of a node with another task", () => {
    async function drain(flags = "", name = "plain", Labels = {}): Promise<OperationWorld> {
      const { world } = await StandbyWorld.start({ hasApi: true });
      const { revision, service } = sampleService({ id: "other", name });
      const frame = { ...service.frame, Labels };
      await world.apply(
        { kind: "create-service", service: { ...service, frame }, revision },
        { kind: "create-task", task: sampleTask({ id: "other", service: "other", node: N1 }) },
      );
      world.stopsSlowly = "other";
      await world.skep(`node drain${flags} n1`);
      await world.pass(10);
      return world;
    }

    test("stops the set's tasks only after that task has ended", async () => {
      const world = await drain();
      expect(world.running).toEqual(expect.arrayContaining(ON_N1));
      world.stopsSlowly = undefined;
      await world.pass(5);
      expect(world.running).toEqual(expect.arrayContaining(ON_N2));
    });

    test("waits 30 s for it", async () => {
      const world = await drain();
      await world.pass(17);
      expect(world.running).toEqual(expect.arrayContaining(ON_N1));
      await world.pass(6);
      expect(world.running).toEqual(expect.arrayContaining(ON_N2));
    });

    test("does not wait for it under a deadline", async () => {
      const world = await drain(" --deadline 2m");
      expect(world.running).toEqual(expect.arrayContaining(ON_N2));
    });

    test("does not wait for the router", async () => {
      const world = await drain("", ROUTER_SERVICE, { [ROUTER_MARK]: "" });
      expect(world.running).toEqual(expect.arrayContaining([...ON_N2, "other on n1"]));
    });
  });

  test("of the standby stops nothing", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    expect(await world.skep("node drain --wait n2")).toMatchObject({ status: 0 });
    expect(world.ports.calls.filter((call) => call.startsWith("task"))).toEqual([]);
  });

  test("of both takes the set to a third node", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    const { status, stdout } = await world.skep("node drain --wait n2 n1");
    expect(stdout).toContain("moves to n3");
    expect([status, world.running]).toEqual([0, ["db on n3", "web on n3"]]);
  });

  test("of the only two nodes stops the tasks, which follow the first that is active", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true, nodes: ["n1", "n2"] });
    world.ports.hang("round");
    const { status, stdout } = await world.skep("node drain --wait n1 n2");
    expect(stdout).toContain("db.1 stops and waits");
    expect([status, world.running]).toEqual([0, []]);
    await world.setAvailability(N2, "active");
    await world.pass(5);
    expect(world.running).toEqual(ON_N2);
  });

  test("keeps the tasks running while no node has room for them, up to its deadline", async () => {
    const { world } = await StandbyWorld.start({
      hasApi: true,
      nodes: ["n1", "n2"],
      template: GIB,
    });
    const { description, status } = world.view.node(N2)!;
    const Resources = { ...description?.Resources, MemoryBytes: 1.5 * 2 ** 30 };
    await world.apply({
      kind: "observe-node",
      nodeId: N2,
      status,
      description: { ...description, Resources },
    });
    const { Obstacles } = await planOf(world, ["n1"]);
    expect(Obstacles[0]).toMatch(/db.1 runs until its volumes have moved .* cannot run on node n2/);
    await world.skep("node drain --deadline 30s n1");
    await world.pass(20);
    expect(world.running).toEqual(ON_N1);
    await world.pass(11);
    expect(world.running).toEqual([]);
  });

  test("tries a failed move again, and the tasks run meanwhile", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    world.ports.refuse("clone", "the pool is full");
    await world.setAvailability(N1, "drain");
    await world.pass(1);
    expect(world.running).toEqual(ON_N1);
    expect((await world.api!.get("/nodes/n1")).text).toMatch(/is tried again: the pool is full/);
    await world.pass(5);
    expect(world.running).toEqual(ON_N2);
  });

  test("is followed by a recovery if the primary is lost before the move has ended", async () => {
    const site = await StandbyWorld.start();
    site.world.ports.during("round", () => site.lose("n1"));
    await site.world.setAvailability(N1, "drain");
    await site.world.pass(8);
    expect(site.world.running).toEqual(ON_N2);
  });

  test("has a plan that names the standbys which are not current", async () => {
    const site = await StandbyWorld.start({ hasApi: true, nodes: ["n1", "n2"] });
    const late = async () => (await planOf(site.world, ["n2"])).LateStandbys;
    await site.world.skep("node drain --wait n1");
    expect(await late()).toEqual([]);
    site.apart.add("n1");
    await site.world.setAvailability(N1, "active");
    await site.world.pass(1);
    expect(await late()).toEqual(["the standby of volume a on n1 is not current yet"]);
    site.apart.clear();
    await site.world.pass(1);
    expect(await late()).toEqual([]);
  });

  test("has a plan that awaits no standby on a pool that is full", async () => {
    const site = await StandbyWorld.start({ hasApi: true, nodes: ["n1", "n2"] });
    await site.world.skep("node drain --wait n1");
    site.world.ports.described["n1"] = { Pool: { Room: "full" } };
    await site.world.pass(2);
    await site.world.setAvailability(N1, "active");
    await site.world.pass(2);
    expect([site.standby(), (await planOf(site.world, ["n2"])).LateStandbys]).toEqual([
      undefined,
      [],
    ]);
  });

  test("by a handover takes the set to its standby, and other volumes to the successor", async () => {
    const { world } = await StandbyWorld.start({ hasApi: true });
    await world.addService("plain", { c: {} });
    await world.pass(1);
    const body = { Successor: "n3", Volumes: ["a", "b", "c"] };
    await world.api!.post("/skep/v1/nodes/n1/handover", body);
    await world.pass(10);
    expect(world.disks).toEqual(["n2 a=old", "n2 b=old", "n3 c=old"]);
  });
});

describe("a backup", () => {
  const services = { db: { a: { stop: "1m" }, b: { keep: "all" }, c: { dump: "d", load: "l" } } };

  test("reads one snapshot of the group, needs no room, and stops nothing", async () => {
    const { world } = await StandbyWorld.start({ services });
    world.ports.freeBytes = { n1: 0 };
    world.ports.during("upload a", () => world.write("later"));
    expect(await world.run("backup")).toMatch(/^completed/);
    expect(world.ports.calls.slice(0, 4)).toEqual([
      "upload dump c",
      "snapshot on n1",
      "upload a.scratch",
      "upload b.scratch",
    ]);
    expect(world.ports.calls.filter((call) => /^(hold|task)/.test(call))).toEqual([]);
    expect(world.ports.stored.map(({ text }) => text)).toEqual(["old", "old", "old"]);
    expect(world.disks).toEqual(["n1 a=later", "n1 b=later", "n1 c=later"]);
  });

  test.each(["snapshot", "upload b"])(
    "begins again after a change of leader during %s",
    async (step) => {
      const { world } = await StandbyWorld.start({ services });
      world.ports.hang(step);
      await world.run("backup");
      world.write("later");
      world.elect();
      await world.pass(10);
      expect(world.result()).toMatch(/^completed/);
      expect(world.ports.stored.slice(0, 3).map(({ text }) => text)).toEqual([
        "later",
        "later",
        "later",
      ]);
      expect(world.disks).toHaveLength(3);
    },
  );

  test("is restored into the pool, and the new copy gets a new lease", async () => {
    const site = await StandbyWorld.start({ services: { db: { a: { keep: "all" } } } });
    const { world } = site;
    const before = site.volume().standby?.node;
    await world.run("backup");
    expect(await world.run("restore")).toMatch(/^completed: backup .* is restored on n1/);
    expect(world.ports.find("n1", "a")?.isPooled).toBe(true);
    expect(site.standby()).toBe("n2");
    expect(site.volume().standby?.node?.leaseId).not.toBe(before?.leaseId);
  });
});
