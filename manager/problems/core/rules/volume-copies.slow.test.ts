import { Readable } from "node:stream";

import { beforeEach, expect, test } from "vitest";

import { OperationWorld } from "../../../../test/backups/operation-world.js";
import { checkedCommands, runAdvice } from "../../../../test/setup/advice.js";
import { findFailingServices } from "./services.js";
import { findUndecidedCopies } from "./volume-copies.js";

let world: OperationWorld;

const skep = (line: string) => world.skep(line);
const { succeed } = checkedCommands(skep);

/** Both replicas have backups and have lost their hosts. Then a volume without a slot appears on n3. */
beforeEach(async () => {
  world = await OperationWorld.startWithApi();
  await succeed(
    "service create -d --no-resolve-image --update-monitor 1ms --name db --replicas 2 --replicas-max-per-node 1 --mount src=data,dst=/data --label skep.backup.data.keep=all db",
  );
  await succeed("backup run data");
  for (const node of ["n1", "n2"]) {
    await world.setState(node, "down");
    await succeed(`node rm --force ${node}`);
  }
  expect(findUndecidedCopies(world)).toEqual([]);
  await world.ports.write("n3", { name: "data", slot: "", restoredAt: "" }, Readable.from([]));
  await world.pass(1);
});

test("no replica starts on a copy that could belong to either, and the volume is the cause", () => {
  expect(world.running).toEqual([]);
  expect(findUndecidedCopies(world)).toMatchObject([{ subject: { Name: "data" } }]);
  const input = { view: world.view, nowMs: world.clock.wallMs(), absentManagers: new Map() };
  expect(findFailingServices(input)[0]?.causedBy).toContain("volume.copies/data");
});

test.each([
  ["volume revert", [expect.stringMatching(/ on n3$/)]],
  ["volume rm", []],
])("the advised %s ends the finding", async (command, running) => {
  await runAdvice(findUndecidedCopies(world)[0]!.remedy, command, skep);
  expect(findUndecidedCopies(world)).toEqual([]);
  expect(world.running).toEqual(running);
});
