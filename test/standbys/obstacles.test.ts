// What keeps, and what must not keep, a set from its standby.
import { describe, expect, test } from "vitest";

import { planStandbys } from "../../manager/features/volumes/standbys/core/standby-plan.js";
import type { NodeId } from "../../shared/model/ids.js";
import { asking, RecordsWorld } from "./records-world.js";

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
