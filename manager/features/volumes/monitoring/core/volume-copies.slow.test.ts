import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { OperationWorld } from "../../../../../test/backups/operation-world.js";
import { checkedCommands, runAdvice } from "../../../../../test/setup/advice.js";
import { findFailingServices } from "../../../../monitoring/problems/core/rules/services.js";
import { findUndecidedCopies } from "./volume-copies.js";

const WITH_BACKUPS = "skep.backup.data.keep=all";
const WITHOUT_BACKUPS = "skep.volumes.stay=true";

let world: OperationWorld;

const skep = (line: string) => world.skep(line);
const { succeed } = checkedCommands(skep);

/** Both replicas lose their hosts, and are scaled to 0 meanwhile. A volume without a slot appears on n3. */
async function loseBothHosts(label: string): Promise<void> {
  world = await OperationWorld.startWithApi();
  await succeed(
    `service create -d --no-resolve-image --update-monitor 1ms --name db --replicas 2 --replicas-max-per-node 1 --mount src=data,dst=/data --label ${label} db`,
  );
  if (label === WITH_BACKUPS) await succeed("backup run data");
  await world.pass(1);
  await succeed("service scale -d db=0");
  for (const node of ["n1", "n2"]) {
    await world.setState(node, "down");
    await succeed(`node rm --force ${node}`);
  }
  expect(findUndecidedCopies(world)).toEqual([]);
  await world.ports.write("n3", { name: "data", slot: "", restoredAt: "" }, Readable.from([]));
  await world.pass(1);
  await succeed("service scale -d db=2");
  await world.pass(1);
}

const runRemedy = (command: string, values?: Record<string, string>) =>
  runAdvice(findUndecidedCopies(world)[0]!.remedy, command, skep, values);

test("no replica starts on a copy that could belong to either, and the volume is the cause", async () => {
  await loseBothHosts(WITH_BACKUPS);
  expect(world.running).toEqual([]);
  expect(findUndecidedCopies(world)).toMatchObject([{ subject: { Name: "data" } }]);
  const input = { view: world.view, nowMs: world.clock.wallMs(), absentManagers: new Map() };
  expect(findFailingServices(input)[0]?.causedBy).toContain("volume.copies/data");
});

test.each([
  ["volume revert", [expect.stringMatching(/ on n3$/)]],
  ["volume rm", []],
])("the advised %s ends the finding", async (command, running) => {
  await loseBothHosts(WITH_BACKUPS);
  await runRemedy(command);
  expect(findUndecidedCopies(world)).toEqual([]);
  expect(world.running).toEqual(running);
});

test("a replica without backups does not take the copy that is listed for the other one", async () => {
  await loseBothHosts(WITHOUT_BACKUPS);
  expect(world.running).toEqual([]);

  await runRemedy("volume revert");
  expect(findUndecidedCopies(world)).toEqual([]);
  expect(world.running).toHaveLength(2);
});

test("the remedy first moves a member away that has started beside the copy", async () => {
  await loseBothHosts("skep.volumes.replicated=true");
  expect(world.running).toEqual([expect.stringMatching(/ on n3$/)]);

  await runRemedy("volume move", { NODE: "n4" });
  await runRemedy("volume revert");
  expect(findUndecidedCopies(world)).toEqual([]);
  expect(world.running).toHaveLength(2);
});

test("the advised volume assign gives the copy to the other replica", async () => {
  await loseBothHosts(WITH_BACKUPS);
  const [{ cause } = { cause: "" }] = findUndecidedCopies(world);
  const other = cause.endsWith("db.1") ? 2 : 1;
  expect((await skep("volume assign --node n3 data db.3")).stderr).toContain("has no slot db.3");

  await runRemedy("volume assign", { SLOT: `db.${other}` });
  expect(findUndecidedCopies(world)).toEqual([]);
  expect(world.view.tasksInState("running")).toMatchObject([{ nodeId: "n3", slot: other }]);
  const back = await skep(`volume assign --node n3 data db.${3 - other}`);
  expect(back.stderr).toContain("is or was in use");
});
