/** Operations on disks that are short of room, through the keeper. Each disk has a reserve of 100 bytes. */
import { expect, test } from "vitest";

import type { BackupSettings } from "../../../../shared/model/backup-policy.js";
import { N1, N2, OperationWorld } from "../../../../test/backups/operation-world.js";

/** The volume `a` on n1 has a backup of 500 bytes, and takes as much. */
async function withBackup(policy: BackupSettings = { keep: "all" }): Promise<OperationWorld> {
  const world = await OperationWorld.start({ a: policy });
  await world.join("n3");
  world.ports.sizes = { volume: 500, backup: 500, stored: 50 };
  await world.run("backup");
  world.write("new");
  return world;
}

test.each([
  ["backup", {}, "n1"],
  ["restore", {}, "n1"],
  ["restore", { nodeId: N2 }, "n2"],
  ["verify", { nodeId: N2 }, "n2"],
  ["move", { nodeId: N2, mayStop: true }, "n2"],
] as const)("a %s with %j is refused before it writes or stops", async (kind, request, node) => {
  const world = await withBackup({ stop: "true" });
  world.ports.freeBytes = { n1: 599, n2: 599, n3: 10_000 };
  expect(await world.run(kind, request)).toBe(
    `failed: there is no room for the ${kind === "verify" ? "verification" : kind}, which needs 500B: node ${node} has 599B free in /docker, and Skep leaves 100B to the services${kind === "restore" ? "; no data was changed" : ""}`,
  );
  expect(world.ports.calls.filter((call) => call !== "list")).toEqual([]);
  expect(world.disks).toEqual(["n1 a=new"]);
  world.ports.freeBytes[node] = 600;
  expect(await world.run(kind, request)).toMatch(/^completed/);
});

test("a verification goes to a node with room, and names several if none has any", async () => {
  const world = await withBackup();
  world.ports.freeBytes = { n1: 200, n2: 300, n3: 600 };
  expect(await world.run("verify")).toMatch(/^completed/);
  expect(world.ports.calls).toContain("create a.scratch on n3");
  world.ports.freeBytes["n3"] = 400;
  expect(await world.run("verify")).toMatch(/^failed: .*n3 has 400B.*n2 has 300B.*n1 has 200B/);
});

test("a recovery goes to the node with the most room if none has enough for all files", async () => {
  const world = await withBackup({ recover_after: "1m" });
  world.ports.freeBytes = { n2: 200, n3: 400 };
  await world.setState(N1, "down");
  await world.pass(90);
  expect(world.running).toEqual(["db on n3"]);
});

test("the restore of a lost volume needs at least what its backup takes in the repository", async () => {
  const world = await withBackup();
  world.ports.freeBytes = { n2: 149, n3: 149 };
  await world.setState(N1, "down");
  expect(await world.run("restore")).toMatch(/^failed: .* needs 50B/);
});

test("a backup of files with holes needs only what its volume takes", async () => {
  const world = await withBackup();
  world.ports.sizes.volume = 80;
  world.ports.freeBytes = { n1: 180 };
  expect(await world.run("restore")).toMatch(/^completed/);
});

test("a revert and a backup without a copy need no room", async () => {
  const world = await withBackup();
  await world.run("restore");
  world.ports.freeBytes = { n1: 0 };
  expect(await world.run("revert")).toMatch(/^completed/);
  expect(await world.run("backup")).toMatch(/^completed/);
});
