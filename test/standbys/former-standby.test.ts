// The last content of a volume is on a node that the record no longer calls its standby.
import { describe, expect, test } from "vitest";

import { findStandbyProblems } from "../../manager/features/volumes/monitoring/core/standby-problems.js";
import { recoveryOf } from "../../manager/features/volumes/operations/core/replace/recovery-outlook.js";
import { standbyToStart } from "../../manager/features/volumes/operations/core/steps/start-standby.js";
import { volumePlace } from "../../manager/scheduling/volumes/core/volume-node.js";
import { N1, N2, type OperationWorld } from "../backups/operation-world.js";
import { runAdvice } from "../setup/advice.js";
import { type Stack, StandbyWorld } from "./standby-world.js";

const TWO_HOSTS = { hasApi: true, nodes: ["n1", "n2"] };

/** n2 has the text `sent`, and was down when the primary was lost. No other node has a moment. */
async function lostMeanwhile(stack: Stack): Promise<StandbyWorld> {
  const site = await StandbyWorld.start(stack);
  const { world } = site;
  if (stack.services !== undefined) await world.run("backup");
  world.write("sent");
  await world.pass(10);
  site.apart.add("n1");
  await site.lose("n2");
  world.write("unsent");
  await world.pass(120);
  await site.lose("n1");
  await site.bringBack("n2");
  await world.pass(10);
  return site;
}

function waitOf({ view }: OperationWorld): string | undefined {
  return volumePlace(view, view.serviceByName("db")!, 1, 1).wait?.reason;
}

describe("a former standby", () => {
  test.each([
    ["no other", ["n1", "n2"], undefined],
    ["an empty", ["n1", "n2", "n3"], "n3"],
  ])("is named, and started by a user, beside %s standby", async (_, nodes, recorded) => {
    const site = await lostMeanwhile({ hasApi: true, nodes });
    const { world } = site;
    expect([site.standby(), world.running]).toEqual([recorded, []]);
    const [problem] = findStandbyProblems({ nowMs: world.clock.wallMs(), view: world.view });
    expect(problem?.kind).toBe("standby.waiting");
    expect(problem?.cause).toContain("on n2 is not started, because it is more than 1m old");
    const { status, stderr, stdout } = await world.skep("volume revert --standby --yes a");
    expect(stdout + stderr).toContain("make sure that the host is switched off");
    expect([status, world.running]).toEqual([0, ["db on n2", "web on n2"]]);
    expect(world.disks.slice(2)).toEqual(["n2 a=sent", "n2 b=sent"]);
    expect(site.volume().copies[0]?.unsentSinceMs).toBeLessThan(world.clock.wallMs() - 120_000);
  });

  test("keeps the services from starting empty after `node rm`", async () => {
    const { world } = await lostMeanwhile(TWO_HOSTS);
    await world.apply({ kind: "remove-node", nodeId: N1 });
    await world.pass(30);
    expect(world.running).toEqual([]);
    expect(waitOf(world)).toContain("former standby on n2: start it with `skep volume revert");
    expect(await world.skep("volume revert --standby --yes a")).toMatchObject({ status: 0 });
    expect(world.ports.find("n2", "a")?.text).toBe("sent");
  });

  test("is started under a new lease that no moment names yet", async () => {
    const site = await StandbyWorld.start(TWO_HOSTS);
    const { world } = site;
    site.apart.add("n1");
    await site.lose("n2");
    await world.pass(5);
    await site.bringBack("n2");
    await world.pass(20);
    await world.setState("n1", "down");
    await world.pass(10);
    expect(world.ports.find("n2", "a")).toBeUndefined();
    expect(site.standby()).toBe("n2");
    expect(await world.run("revert", { fromStandby: true })).toMatch(/^completed/);
    expect(world.running).toEqual(["db on n2", "web on n2"]);
  });

  test("keeps an older backup from being restored", async () => {
    const services = { db: { a: { recover_after: "2m" } } };
    const { world } = await lostMeanwhile({ ...TWO_HOSTS, services });
    await world.pass(200);
    expect(world.disks).toEqual(["n1 a=unsent"]);
  });
});

describe("a former primary", () => {
  /** The volume has moved from n1 to n2, which is lost before it has sent anything back. */
  async function lostAfterMove(
    availability: "active" | "drain" = "active",
  ): Promise<OperationWorld> {
    const site = await StandbyWorld.start({ ...TWO_HOSTS, services: { db: { a: {} } } });
    const { world } = site;
    world.ports.during("hold", () => world.write("last"));
    await world.setAvailability(N1, "drain");
    await world.pass(10);
    await site.lose("n2");
    await world.setAvailability(N1, availability);
    await world.pass(30);
    return world;
  }

  test("is named, and started by a user with the content of the move", async () => {
    const world = await lostAfterMove();
    expect(world.running).toEqual([]);
    const [problem] = findStandbyProblems({ nowMs: world.clock.wallMs(), view: world.view });
    expect(problem?.remedy).toContain("`skep volume revert --standby a`");
    expect((await world.skep("volume ls")).stderr).toContain(
      "former standby on n1, run `skep volume revert",
    );
    expect(await world.skep("volume revert --standby --yes a")).toMatchObject({ status: 0 });
    expect(world.running).toEqual(["db on n1"]);
    expect(world.ports.find("n1", "a")?.text).toBe("last");
  });

  test("that is still drained is activated first by every advice", async () => {
    const world = await lostAfterMove("drain");
    const advice =
      "`skep node update --availability active n1` and then `skep volume revert --standby a`";
    const [problem] = findStandbyProblems({ nowMs: world.clock.wallMs(), view: world.view });
    expect.soft(problem?.remedy).toContain(advice);
    expect.soft(JSON.stringify(recoveryOf(world.view, "a"))).toContain(advice);
    expect.soft((await world.skep("volume ls")).stderr).toContain(advice);
    const plan = standbyToStart(world.view, "a");
    expect.soft(plan.warnings.join()).toContain("`skep node update --availability active n1`");
    await world.apply({ kind: "remove-node", nodeId: N2 });
    await world.pass(30);
    expect(waitOf(world)).toContain(advice);
    for (const command of ["node update", "volume revert"])
      await runAdvice(advice, command, (line) => world.skep(line));
    expect(world.running).toEqual(["db on n1"]);
  });

  test("keeps the services from starting empty after `node rm`", async () => {
    const world = await lostAfterMove();
    await world.apply({ kind: "remove-node", nodeId: N2 });
    await world.pass(30);
    expect(world.running).toEqual([]);
    expect(waitOf(world)).toContain("on n1: start it with `skep volume revert --standby a`");
    expect(await world.skep("volume rm --yes a")).toMatchObject({ status: 0 });
    await world.pass(30);
    expect(world.running).toEqual(["db on n1"]);
  });
});
