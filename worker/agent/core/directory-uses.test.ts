import { expect, test } from "vitest";

import type { DirectoryUse } from "../../../shared/docker-api/node-spec.js";
import { ONE_OFF_LABEL } from "../../../shared/model/one-off.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { isOnNetwork } from "../../../shared/model/volumes/host-directories.js";
import type { Assignment } from "./apply-assignments.js";
import { USES_BYTES_MAX, usesOf, withTarget, withUses } from "./directory-uses.js";

function uses(serviceLabels: Record<string, string>, slot = 2, createdAtMs = 0): DirectoryUse[] {
  const template = { ContainerSpec: { Mounts: [{ Source: "/srv/app/", Target: "/data" }] } };
  const assignment = {
    task: { slot, createdAtMs },
    template: { serviceName: "web", serviceLabels, template },
  };
  return usesOf(assignment as unknown as Assignment, 0, undefined);
}

const STAYS = { "skep.directories.stay": "true" };

test.each([
  [STAYS, [{ Slot: "web.2", Path: "/srv/app", Written: true, Stays: true }]],
  [{ [STACK_LABEL]: "shop" }, [expect.not.objectContaining({ Stays: true })]],
  [{ [ONE_OFF_LABEL]: "db" }, [{ Slot: "db.1", OneOff: true }]],
  [{ [STACK_LABEL]: "shop", "skep.directories.stay": "false" }, []],
  [{ ...STAYS, "skep.directories.shared": "/srv" }, []],
  [{}, []],
])("the uses of a service with the labels %j", (labels, expected) => {
  expect(uses(labels)).toMatchObject(expected);
});

test("only a later task changes the report", () => {
  const known = withUses([], uses(STAYS, 1, 5));
  expect(withUses(known, uses(STAYS, 1, 5))).toBe(known);
  expect(withUses(known, uses(STAYS, 1, 4))).toBe(known);
  expect(withUses(known, uses(STAYS, 1, 6))).toEqual(uses(STAYS, 1, 6));
});

test("a full report forgets the oldest uses, and does not change for an even older one", () => {
  const many = Array.from({ length: 2_000 }, (_, index) => uses(STAYS, index + 1, index + 1));
  const known = withUses([], many.flat());
  expect(known.map((use) => JSON.stringify(use)).join("").length).toBeLessThan(USES_BYTES_MAX);
  expect(known[0]?.Slot).toBe("web.2000");
  expect(withUses(known, uses(STAYS, 1, 1))).toBe(known);
});

test("a link from a share to a disk counts as local, until a later start finds none", () => {
  const NetworkMounts = { "/srv": "nfs4", "/mnt": "cifs" };
  let DirectoryUses: DirectoryUse[] = [];
  const results = ["/mnt/app", undefined, "/var/app", undefined, "/srv/app"].map(
    (target, index) => {
      const use = { ...uses(STAYS, index + 1, index)[0]!, OnNetwork: true };
      const found = withTarget(use, target, { NetworkMounts, DirectoryUses });
      DirectoryUses = [...withUses(DirectoryUses, [found])];
      return isOnNetwork({ NetworkMounts, DirectoryUses }, "/srv/app");
    },
  );
  expect(results).toEqual([true, true, false, false, true]);
});
