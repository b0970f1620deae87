// When a set gets a standby again after its copies were replaced, through the leader's real loops.
import { describe, expect, test } from "vitest";

import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import { N1, N2 } from "../backups/operation-world.js";
import { StandbyWorld } from "./standby-world.js";

const N3 = "n3" as NodeId;

describe("the next standby after a takeover", () => {
  async function startingSlowly(): Promise<StandbyWorld> {
    const site = await StandbyWorld.start();
    site.world.startsSlowlyOn = N2;
    await site.lose("n1");
    await site.world.pass(15);
    expect(currentCopy(site.volume())?.nodeId).toBe(N2);
    expect(site.standby()).toBeUndefined();
    return site;
  }

  test("is chosen as soon as the services are ready", async () => {
    const site = await startingSlowly();
    site.world.startsSlowlyOn = undefined;
    await site.world.pass(2);
    expect(site.standby()).toBe("n3");
  });

  test("does not wait for a job", async () => {
    const site = await StandbyWorld.start();
    const { world } = site;
    const { frame, id: serviceId, revision } = world.view.service("web" as ServiceId)!;
    const Mode = { ReplicatedJob: { TotalCompletions: 1 } };
    await world.apply({ kind: "update-service", serviceId, revision, frame: { ...frame, Mode } });
    await site.lose("n1");
    await world.pass(20);
    expect([world.running, site.standby()]).toEqual([["db on n2"], "n3"]);
  });

  test("does not wait long for services that are not ready", async () => {
    const site = await startingSlowly();
    await site.world.pass(30);
    expect(site.world.running).toEqual([]);
    expect(site.standby()).toBe("n3");
  });
});

describe("a move", () => {
  test("makes the former primary the standby while the services start", async () => {
    const site = await StandbyWorld.start({ hasApi: true });
    site.world.startsSlowlyOn = N2;
    await site.world.skep("volume move --detach a");
    await site.world.pass(5);
    expect([site.world.running, site.standby()]).toEqual([[], "n1"]);
  });

  test("sends nothing to another node until the services are ready", async () => {
    const site = await StandbyWorld.start({ hasApi: true });
    const { world } = site;
    world.startsSlowlyOn = N3;
    await world.setAvailability(N1, "pause");
    await world.skep("volume move --detach --to n3 a");
    await world.pass(10);
    expect(world.disks).toContain("n3 a=old");
    expect(site.standby("a")).toBeUndefined();
    world.startsSlowlyOn = undefined;
    await world.pass(2);
    expect(site.standby("a")).toBe("n2");
  });
});
