/** What the record keeps while a standby may be the only data, and when snapshots are removed. */
import { describe, expect, test } from "vitest";

import { findVolume } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { volumePlace } from "../../manager/scheduling/volumes/core/volume-node.js";
import { abortable } from "../../shared/async/signals.js";
import type { NodeId } from "../../shared/model/ids.js";
import { N2 } from "../backups/operation-world.js";
import { asking, RecordsWorld } from "./records-world.js";

const HOUR = 3_600;

/** No recovery begins, because no node takes tasks. */
async function startWithoutRecovery(): Promise<RecordsWorld> {
  const site = await RecordsWorld.startWithStandby();
  for (const id of ["n2", "n3", "n4"]) await site.world.setAvailability(id as NodeId, "pause");
  return site;
}

describe("the standby of a lost primary", () => {
  test("outlasts the service and the primary's node", async () => {
    const site = await startWithoutRecovery();
    await site.setState("n1", "down");
    await site.removeService("db");
    await site.removeNode("n1");
    await site.world.pass(2 * HOUR);
    expect([site.standby(), site.drops]).toEqual(["n2", []]);
    expect(site.pools().get(N2)?.replications).toMatchObject([{ primaryId: "n1" }]);
  });

  test("outlasts its label while the primary is only silent", async () => {
    const site = await startWithoutRecovery();
    site.world.ports.inPool = (_node, _order, { signal }) =>
      abortable(new Promise(() => undefined), signal);
    await site.label("db", {});
    expect([site.standby(), site.drops]).toEqual(["n2", []]);
  });

  test("keeps the service from starting empty after `node rm`", async () => {
    const site = await startWithoutRecovery();
    await site.removeNode("n1");
    await site.world.setAvailability("n3" as NodeId, "active");
    await site.describe("n3", { Pool: { Unavailable: "none" } });
    await site.world.pass(60);
    expect(site.world.ports.find("n3", "a")?.text).not.toBe("");
    const { view } = site.world;
    const { wait } = volumePlace(view, view.serviceByName("db")!, 1, 1);
    expect([site.world.running, wait?.reason]).toEqual([
      [],
      expect.stringContaining("has a standby on n2"),
    ]);
  });

  test("outlasts a copy that the engine has lost, until `volume rm`", async () => {
    const site = await startWithoutRecovery();
    site.world.ports.disks = [];
    await site.describe("n1", {});
    await site.removeService("db");
    await site.world.pass(2 * HOUR);
    expect([site.standby(), site.drops]).toEqual(["n2", []]);
    expect(await site.world.skep("volume rm --yes a")).toMatchObject({ status: 0 });
    expect([site.drops, findVolume(site.world.view, "a")?.standby]).toEqual([
      ["n1", "n2"],
      undefined,
    ]);
  });

  test("follows its host to a new node id", async () => {
    const site = await startWithoutRecovery();
    const { leaseId } = site.volume().standby!.node!;
    await site.setState("n1", "down");
    await site.removeNode("n2");
    await site.world.join("n5");
    await site.describe("n5", { ...site.world.ports.described["n2"], Hostname: "n2" });
    expect(site.volume().standby?.node).toMatchObject({ id: "n5", leaseId });
  });

  test("is given up with its lease by an empty start", async () => {
    const site = await startWithoutRecovery();
    await site.removeNode("n1");
    site.world.ports.disks.push({ node: "n3", id: "new", name: "a", text: "", labels: {} });
    await site.describe("n3", {});
    expect(site.standby()).toBe("wanted");
  });
});

describe("snapshots", () => {
  test("are removed when the label goes, and the copy stays current in the pool", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.label("db", {});
    expect([site.standby(), site.drops]).toEqual(["off", ["n1", "n2"]]);
    expect([...site.pools().values()]).toEqual([
      { replications: [], currentCopies: [site.volume().copies[0]!.id] },
    ]);
    await site.label("db", asking("a"));
    expect([site.standby(), site.volume().backups.history.length]).toEqual(["n2", 1]);
  });

  async function startWithFormerStandby(): Promise<RecordsWorld> {
    const site = await RecordsWorld.startWithStandby();
    await site.setState("n2", "down");
    await site.setState("n2", "ready");
    return site;
  }

  test("stay on a former standby for a day, also across leaders", async () => {
    const site = await startWithFormerStandby();
    await site.receive("n3", "a");
    site.world.clock.shiftWall(23 * HOUR * 1_000);
    site.world.elect();
    await site.world.pass(HOUR / 2);
    expect(site.drops).toEqual([]);
    await site.world.pass(HOUR);
    expect([site.drops, site.volume().unusedSnapshots]).toEqual([["n2"], undefined]);
  });

  test("leave a low pool once the new standby has a moment", async () => {
    const site = await startWithFormerStandby();
    await site.describe("n2", { Pool: { Room: "low" } });
    expect(site.drops).toEqual([]);
    await site.receive("n3", "a");
    expect(site.drops).toEqual(["n2"]);
  });

  test("stay while the primary is silent", async () => {
    const site = await startWithFormerStandby();
    await site.receive("n3", "a");
    await site.world.pass(10);
    site.world.ports.hang("moments on n1");
    await site.describe("n2", { Pool: { Room: "low" } });
    expect(site.drops).toEqual([]);
  });

  test("of a removed volume also leave a node that was away", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.setState("n2", "down");
    await site.removeService("db");
    expect(await site.world.skep("volume rm --yes a")).toMatchObject({ status: 0 });
    await site.world.pass(2 * HOUR);
    expect(site.drops).not.toContain("n2");
    await site.setState("n2", "ready");
    expect(site.drops).toContain("n2");
    expect(findVolume(site.world.view, "a")).toBeUndefined();
  });

  test("outlast the engine's removal of the last copy, until `volume rm`", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.setState("n2", "down");
    await site.removeService("db");
    site.world.ports.disks = [];
    await site.setState("n2", "ready");
    await site.world.pass(2 * HOUR);
    expect(site.drops).not.toContain("n2");
    expect(await site.world.skep("volume rm --yes a")).toMatchObject({ status: 0 });
    expect(site.drops).toContain("n2");
  });

  test("stay in a restored state, whose standby gets no rounds if it is ahead", async () => {
    const site = await RecordsWorld.startWithStandby();
    await site.restoreState("n4");
    await site.report("n2", "a", { HasSnapshots: true, Received: { CopyID: "later" } });
    expect([...site.pools().keys()]).toEqual(["n1"]);
    await site.label("db", {});
    await site.removeNode("n4");
    site.world.clock.shiftWall(48 * HOUR * 1_000);
    await site.world.pass(120);
    expect([site.standby(), site.drops]).toEqual(["off", ["n1"]]);
  });
});
