// The loss of a primary, through the leader's real loops.
import { describe, expect, test } from "vitest";

import { findUnsentWrites } from "../../manager/features/volumes/monitoring/core/unsent-writes.js";
import { recoveryOf } from "../../manager/features/volumes/operations/core/replace/recovery-outlook.js";
import { cancelOperation } from "../../manager/features/volumes/operations/requests.js";
import { allOperations } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { NodeId } from "../../shared/model/ids.js";
import { asUnreported } from "../../shared/model/node.js";
import { N1, N2 } from "../backups/operation-world.js";
import { adviceIn, runAdvice } from "../setup/advice.js";
import { type Stack, StandbyWorld } from "./standby-world.js";

const N3 = "n3" as NodeId;
const ON_N1 = ["db on n1", "web on n1"];
const ON_N2 = ["db on n2", "web on n2"];
const STEPS = ["moments on n2", "take-over", "clone"];
const RECOVER = { services: { db: { a: { recover_after: "2m" } } } };

/** The standby has the text `sent`, and the primary `unsent`. */
async function written(stack?: Stack): Promise<StandbyWorld> {
  const site = await StandbyWorld.start(stack);
  if (stack?.services?.["db"]?.["a"]?.["recover_after"]) await site.world.run("backup");
  site.world.write("sent");
  await site.world.pass(10);
  site.world.write("unsent");
  return site;
}

/** The standby has had no round for two minutes when the primary is lost. */
async function lostWithOldStandby(stack?: Stack): Promise<StandbyWorld> {
  const site = await written(stack);
  site.apart.add("n1");
  await site.world.pass(120);
  await site.lose("n1");
  await site.world.pass(10);
  return site;
}

describe("the loss of a primary", () => {
  test("starts the whole set on the standby as soon as the lease has ended", async () => {
    const site = await written();
    const { world } = site;
    const lostAtMs = world.clock.wallMs();
    await site.lose("n1");
    await world.pass(6);
    expect(allOperations(world.view)).toMatchObject([{ volumes: ["a", "b"], by: "recovery" }]);
    expect(world.running).toEqual([]);
    await world.pass(0.7);
    expect(world.running).toEqual(ON_N2);
    expect(world.disks).toEqual(["n1 a=unsent", "n1 b=unsent", "n2 a=sent", "n2 b=sent"]);
    expect(site.volume().copies).toMatchObject([
      { role: "kept", unsentSinceMs: lostAtMs },
      { role: "current", origin: { kind: "recovery", from: "n1", momentMs: lostAtMs } },
    ]);
    await world.pass(10);
    expect(world.result()).toMatch(/^completed: volume a goes on with its standby on n2, as of /);
    expect(world.ports.calls).not.toContain("list");
    expect([site.standby("a"), site.standby("b")]).toEqual(["n3", "n3"]);
  });

  test("is called a takeover when it delays a user's request", async () => {
    const site = await written();
    await site.lose("n1");
    await site.world.pass(2);
    const move = site.world.begin("move", { nodeId: N3 });
    await expect(move).rejects.toThrow("a takeover of a is running");
  });

  test("keeps what the primary wrote last when it returns", async () => {
    const site = await written();
    await site.lose("n1");
    await site.world.pass(30);
    await site.bringBack("n1");
    await site.world.pass(10);
    expect(site.world.running).toEqual(ON_N2);
    expect(site.world.disks.slice(0, 2)).toEqual(["n1 a.kept=unsent", "n1 b.kept=unsent"]);
  });

  test("is undone for the whole set by the one revert that its problem advises", async () => {
    const site = await written({ hasApi: true });
    const { world } = site;
    await site.lose("n1");
    await world.pass(30);
    await site.bringBack("n1");
    await world.pass(10);
    const [finding] = findUnsentWrites(world);
    await runAdvice(finding!.remedy, "volume revert", (line) => world.skep(line));
    expect(world.running).toEqual(ON_N1);
    expect(world.disks.slice(0, 2)).toEqual(["n1 a=unsent", "n1 b=unsent"]);
    await world.skep("volume revert b");
    expect(world.running).toEqual(ON_N2);
  });

  test("has one problem with those before it, which names every copy", async () => {
    const site = await written();
    const { world } = site;
    for (const node of ["n1", "n2"]) {
      await site.lose(node);
      await world.pass(30);
      await site.bringBack(node);
      await world.pass(10);
    }
    const keptOn = (node: string): string[] =>
      world.ports.disks.filter((disk) => disk.node === node).map(({ name }) => name);
    const [a, b] = keptOn("n2");
    const findings = findUnsentWrites(world);
    expect(findings.map(({ subject }) => subject.Name)).toEqual([a]);
    expect(adviceIn(findings[0]!.remedy).map(({ line }) => line)).toEqual([
      `volume backup ${a} kept-a.tar`,
      `volume backup ${b} kept-b.tar`,
      `volume rm ${a} ${b}`,
      "volume revert a",
      `volume rm ${keptOn("n1").join(" ")}`,
    ]);
  });

  test.each(["standby", "leader"])(
    "waits for a lease that the %s renewed last",
    async (grantor) => {
      const site = await written();
      if (grantor === "leader") site.apart.add("n1");
      await site.world.pass(10);
      await site.world.setState("n1", "down");
      await site.world.pass(5);
      expect(site.pools.hasLease("ida")).toBe(true);
      await site.world.pass(2);
      expect(site.world.running).toEqual(ON_N2);
    },
  );

  test.each(STEPS)("survives a change of leader during %s", async (step) => {
    const site = await written();
    site.world.ports.hang(step);
    await site.lose("n1");
    await site.world.pass(step.startsWith("moments") ? 1 : 8);
    site.world.elect();
    await site.world.pass(6);
    expect(site.world.running).toEqual([]);
    await site.world.pass(1);
    expect(site.world.running).toEqual(ON_N2);
    expect(site.world.disks.slice(2)).toEqual(["n2 a=sent", "n2 b=sent"]);
  });

  test("is finished by a leader that is elected after the standby has become too old", async () => {
    const site = await written();
    site.world.ports.hang("take-over");
    await site.lose("n1");
    await site.world.pass(90);
    site.world.elect();
    await site.world.pass(10);
    expect(site.world.running).toEqual(ON_N2);
  });

  test.each(STEPS)("changes nothing if the primary returns during %s", async (step) => {
    const site = await written();
    site.world.ports.during(step, () => site.bringBack("n1"));
    await site.lose("n1");
    await site.world.pass(30);
    expect(site.world.running).toEqual(ON_N1);
    expect(site.world.disks).toEqual(["n1 a=unsent", "n1 b=unsent"]);
    expect(site.pools.hasLease("ida")).toBe(true);
    await site.lose("n1");
    await site.world.pass(7);
    expect(site.world.running).toEqual(ON_N2);
  });

  test.each(STEPS.slice(1))("stays cancelled after a cancellation during %s", async (step) => {
    const site = await written();
    const { world } = site;
    world.ports.during(step, () => world.store.update((tx) => cancelOperation(tx, "b")));
    await site.lose("n1");
    await world.pass(120);
    expect(world.result()).toBe("failed: it was cancelled; no data was changed");
    expect(world.disks).toEqual(["n1 a=unsent", "n1 b=unsent"]);
  });

  test.each(STEPS)("is tried again within seconds after a failure of %s", async (step) => {
    const site = await written();
    site.world.ports.refuse(step);
    await site.lose("n1");
    await site.world.pass(9);
    expect(site.world.running).toEqual(ON_N2);
  });

  test("leaves out a group whose first transfer has not ended", async () => {
    const site = await written();
    site.pools.withheld.add("d");
    await site.addService("wiki", { c: {}, d: {} });
    await site.world.pass(5);
    await site.lose("n1");
    await site.world.pass(10);
    expect(site.world.running).toEqual(ON_N2);
    expect(JSON.stringify(recoveryOf(site.world.view, "c"))).toContain("copy of volume d yet");
  });

  test("takes the place of a verification on another node", async () => {
    const site = await written(RECOVER);
    site.world.ports.hang("verify");
    await site.world.begin("verify", { nodeId: N3 });
    await site.world.pass(1);
    await site.lose("n1");
    await site.world.pass(7);
    expect(site.world.running).toEqual(["db on n2"]);
  });

  test("returns to the former primary if the services fail on the standby", async () => {
    const site = await written();
    site.world.crashesOn = N2;
    await site.lose("n1");
    await site.world.pass(30);
    await site.bringBack("n1");
    await site.world.pass(30);
    expect(site.world.running).toEqual(ON_N1);
    expect(site.world.disks.slice(0, 2)).toEqual(["n1 a=unsent", "n1 b=unsent"]);
  });

  test("stays on the standby if a task has served there briefly, and its successor fails", async () => {
    const site = await written({ services: { db: { a: {} } } });
    const { world } = site;
    await site.lose("n1");
    while (!world.running.includes("db on n2")) await world.pass(1);
    world.write("new");
    world.crashesOn = N2;
    const [task] = world.view.tasksOfNode(N2);
    await world.apply({ kind: "want-task", taskId: task!.id, desired: "shutdown" });
    await site.bringBack("n1");
    await world.pass(30);
    expect(currentCopy(site.volume())?.nodeId).toBe(N2);
  });

  test("does not count a task that has failed on the standby's host before", async () => {
    const site = await written({ nodes: ["n1", "n2"], services: { db: { a: {} } } });
    const { world } = site;
    const [task] = world.view.tasksOfNode(N1);
    const status = { ...task!.status, state: "failed" } as const;
    await world.apply({ kind: "observe-task", taskId: task!.id, status });
    await world.pass(10);
    await world.run("move", { nodeId: N2 });
    await world.pass(10);
    world.startsSlowlyOn = N1;
    await site.lose("n2");
    await world.pass(10);
    await site.bringBack("n2");
    await world.pass(20);
    expect(currentCopy(site.volume())?.nodeId).toBe(N1);
  });

  test.each([
    ["a standby that cannot take the services", N2, "cannot run on node n2"],
    ["a paused standby", N2, "`skep node update --availability active n2` and then, unless"],
    ["a paused primary", N1, "node n1 is paused for maintenance"],
  ])("revokes nothing with %s", async (_, node, reason) => {
    const site = await written();
    await site.world.setAvailability(node, "pause");
    await site.world.setState("n1", "down");
    await site.world.pass(20);
    expect(site.pools.hasLease("ida")).toBe(true);
    expect(JSON.stringify(recoveryOf(site.world.view, "a"))).toContain(reason);
    await site.world.setAvailability(node, "active");
    await site.world.pass(8);
    expect(site.world.running).toEqual(ON_N2);
  });

  test("starts nothing in a restored state that has not heard from the primary", async () => {
    const site = await written();
    site.off.add("n1");
    const status = asUnreported({ state: "down", message: "", address: "" });
    await site.world.apply({ kind: "observe-node", nodeId: N1, status });
    await site.world.pass(10);
    expect(site.world.disks).toEqual(["n1 a=unsent", "n1 b=unsent"]);
    expect(JSON.stringify(recoveryOf(site.world.view, "a"))).toContain("the restored state");
  });
});

describe("a standby that is too old", () => {
  test("is started only by a user, who sees its age", async () => {
    const site = await lostWithOldStandby({ hasApi: true });
    const { world } = site;
    expect(world.ports.calls).not.toContain("take-over on n2");
    expect(JSON.stringify(recoveryOf(world.view, "a", world.clock.wallMs()))).toMatch(
      /on n2 is from .* up to an age of 1m.*`skep volume revert --standby a`/,
    );
    const plan = await world.api!.get("/skep/v1/volumes/a/revert/plan?standby=1");
    expect(plan.json).toMatchObject({ Volumes: ["a", "b"], Standby: { AgeSeconds: 130 } });
    const { status, stdout } = await world.skep("volume revert --standby --yes a");
    expect([status, world.running]).toEqual([0, ON_N2]);
    expect(stdout).toContain("volume a goes on with its standby on n2");
    expect(world.disks.slice(2)).toEqual(["n2 a=sent", "n2 b=sent"]);
  });

  test("is not started if the primary returns during the user's command", async () => {
    const site = await lostWithOldStandby();
    site.world.ports.during("clone", () => site.bringBack("n1"));
    expect(await site.world.run("revert", { fromStandby: true })).toContain("has returned in time");
    expect(site.world.disks).toEqual(["n1 a=unsent", "n1 b=unsent"]);
    await expect(site.world.begin("revert", { fromStandby: true })).rejects.toThrow(
      "`skep volume move a` makes a switchover to the standby, which loses nothing",
    );
  });

  test("keeps an older backup from being restored", async () => {
    const site = await lostWithOldStandby(RECOVER);
    await site.world.pass(300);
    expect(site.world.disks).toEqual(["n1 a=unsent"]);
    expect(JSON.stringify(recoveryOf(site.world.view, "a"))).toContain("older than its standby");
  });

  test("makes way for a newer backup, after the time of recover_after", async () => {
    const site = await written(RECOVER);
    site.apart.add("n1");
    await site.world.pass(120);
    await site.world.run("backup");
    await site.world.setState("n1", "down");
    await site.world.pass(119);
    expect(site.world.running).toEqual([]);
    await site.world.pass(10);
    expect(site.world.disks).toEqual(["n1 a=unsent", "n2 a=unsent"]);
    expect(site.world.ports.find("n2", "a")?.isPooled).toBe(true);
  });
});

describe("a backup in the place of the standby", () => {
  test("is not restored while a standby that is down may renew the lease", async () => {
    const site = await written(RECOVER);
    site.world.ports.hang("moments on n2");
    await site.world.setState("n1", "down");
    await site.world.setState("n2", "down");
    await site.world.pass(190);
    expect([site.pools.hasLease("ida"), site.world.disks]).toEqual([true, ["n1 a=unsent"]]);
    expect(JSON.stringify(recoveryOf(site.world.view, "a"))).toContain("n2 is down too");
  });

  test("is restored once a standby that is lost too has been removed", async () => {
    const site = await written(RECOVER);
    await site.lose("n1");
    await site.lose("n2");
    await site.world.apply({ kind: "remove-node", nodeId: N2 });
    await site.world.pass(190);
    expect(site.world.running).toEqual(["db on n3"]);
  });

  test("is given up if the standby gets a round during the download", async () => {
    const site = await written(RECOVER);
    site.apart.add("n1");
    await site.world.pass(120);
    await site.world.run("backup");
    site.world.ports.during("download", async () => {
      site.apart.clear();
      await site.world.clock.sleep(1_500, new AbortController().signal);
    });
    await site.world.setState("n1", "down");
    await site.world.pass(140);
    expect(site.volume().backups.history.slice(0, 2)).toMatchObject([
      { message: expect.stringContaining("goes on with its standby on n2") },
      { message: expect.stringContaining("the last backup of volume a is older than its standby") },
    ]);
  });

  test("waits for the fence when a user restores it", async () => {
    const site = await written(RECOVER);
    await site.world.setAvailability(N1, "pause");
    await site.world.setState("n1", "down");
    expect(await site.world.run("restore", { nodeId: N3 })).toMatch(/^completed/);
    const { calls } = site.world.ports;
    expect(calls.indexOf("take-over on n2")).toBeGreaterThan(calls.indexOf("download"));
  });
});
