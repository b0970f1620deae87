// When a set gets a standby again after its copies were replaced, through the leader's real loops.
import { describe, expect, test } from "vitest";

import { putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { VolumeCopy } from "../../shared/records/volume.js";
import { N1, N2 } from "../backups/operation-world.js";
import { asking, RecordsWorld } from "./records-world.js";
import { type Stack, StandbyWorld } from "./standby-world.js";

const N3 = "n3" as NodeId;

describe("the next standby after a takeover", () => {
  async function startingSlowly(stack?: Stack): Promise<StandbyWorld> {
    const site = await StandbyWorld.start(stack);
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

  test("waits for the services until 30 s after the replacement", async () => {
    const site = await startingSlowly();
    const { world } = site;
    const { replacedAtMs } = site.volume().copies.find(({ role }) => role === "kept")!;
    await world.clock.advance(replacedAtMs! + 29_000 - world.clock.wallMs());
    expect(site.standby()).toBeUndefined();
    await world.pass(2);
    expect([world.running, site.standby()]).toEqual([[], "n3"]);
  });

  test("also waits if the lost copies have left the record", async () => {
    const site = await startingSlowly();
    const { world } = site;
    await world.apply({ kind: "remove-node", nodeId: N1 });
    await world.store.update((tx) => {
      for (const volume of [site.volume("a"), site.volume("b")])
        putVolume(tx, { ...volume, copies: [currentCopy(volume)!] });
    });
    await world.pass(2);
    expect(site.volume().copies).toHaveLength(1);
    expect(site.standby()).toBeUndefined();
  });

  test("does not wait again because of the snapshot of a release", async () => {
    const site = await startingSlowly({ nodes: ["n1", "n2", "n3", "n4"] });
    const { world } = site;
    await world.pass(30);
    expect(site.standby()).toBe("n3");
    await addReleaseSnapshot(site);
    await site.lose("n3");
    await world.pass(3);
    expect(site.volume().copies.filter(({ snapshot }) => snapshot)).toHaveLength(1);
    expect([world.running, site.standby()]).toEqual([[], "n4"]);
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

  test("also waits for the services if its transfer has taken more than 30 s", async () => {
    const site = await StandbyWorld.start();
    const { world } = site;
    world.startsSlowlyOn = N3;
    await world.setAvailability(N1, "pause");
    world.ports.during("round", () => world.clock.sleep(40_000, new AbortController().signal));
    await world.begin("move", { nodeId: N3 });
    await world.pass(50);
    expect(currentCopy(site.volume())?.nodeId).toBe(N3);
    expect(site.standby()).toBeUndefined();
    world.startsSlowlyOn = undefined;
    await world.pass(2);
    expect(site.standby()).toBe("n2");
  });
});

test("after a conversion, the first standby waits for the services", async () => {
  const site = await RecordsWorld.start("a");
  const { world } = site;
  world.startsSlowlyOn = N1;
  await site.label("db", asking("a"));
  expect([world.ports.find("n1", "a")?.isPooled, site.standby()]).toEqual([true, "wanted"]);
  world.startsSlowlyOn = undefined;
  world.ports.onChange();
  await world.pass(2);
  expect(site.standby()).toBe("n2");
});

test("after a restore, the next standby waits for the services", async () => {
  const site = await StandbyWorld.start({ services: { db: { a: { keep: "all" } } } });
  const { world } = site;
  await world.run("backup");
  world.startsSlowlyOn = N1;
  await world.run("restore");
  expect([currentCopy(site.volume())?.origin.kind, site.standby()]).toEqual(["restore", undefined]);
  world.startsSlowlyOn = undefined;
  await world.pass(2);
  expect(site.standby()).toBe("n2");
});

/** Adds the copy of `a` that a deployment takes before it updates the services. */
async function addReleaseSnapshot(site: StandbyWorld): Promise<void> {
  const { clock, ports, store } = site.world;
  const volume = site.volume();
  const current = currentCopy(volume)!;
  const names = { id: "snapshot", name: "a.kept" };
  const copy: VolumeCopy = {
    ...current,
    ...names,
    role: "kept",
    origin: { kind: "release", atMs: clock.wallMs() },
    replacedAtMs: clock.wallMs(),
    snapshot: { stack: "shop", digest: "", originals: [current.id], sequence: 0 },
  };
  ports.disks.push({ ...ports.find(current.nodeId, "a")!, ...names });
  await store.update((tx) => putVolume(tx, { ...volume, copies: [...volume.copies, copy] }));
}
