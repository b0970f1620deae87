// Drains with volumes and handovers, through the real commands, API and loops.
import { beforeEach, expect, test } from "vitest";

import { N1, OperationWorld } from "../../../test/backups/operation-world.js";

const DRAIN = "node drain --take-volumes n1";

let world: OperationWorld;
beforeEach(async () => {
  world = await OperationWorld.startWithApi();
  await world.addService("db", { a: {} });
  await world.addService("files", { b: {} });
  await world.pass(1);
});

const availability = () => world.view.node(N1)?.spec.Availability;
const leftOnN1 = () => world.disks.filter((disk) => disk.startsWith("n1 "));

/** No client follows the operation. @returns its id */
async function begin(path: string, body: object): Promise<string> {
  const { json } = await world.api!.post(`/skep/v1/${path}`, body);
  await world.pass(1);
  return (json as { ID: string }).ID;
}

const beginDrain = (...Nodes: string[]) => begin("drain", { Nodes, TakeVolumes: "single" });

test("the command shows each move, and ends with the drained node", async () => {
  const { status, stderr, stdout } = await world.skep(DRAIN);
  expect([status, stderr]).toEqual([0, ""]);
  expect(stdout).toMatch(/volume a has moved to n\d\n[^]*volume b has moved[^]*n1: drained\n$/);
  expect(leftOnN1()).toEqual([]);
  expect((await world.skep("operation ls -a")).stdout).toMatch(/move +b +succeeded/);
  expect((await world.skep("audit")).stdout).toMatch(/local.*node.*n1.*Availability/);
});

test("the next leader finishes a drain whose client has vanished", async () => {
  world.ports.hang("first pass");
  const id = await beginDrain("n1");
  expect(await beginDrain("n1")).toBe(id);
  expect((await world.skep(`${DRAIN} n4`)).stderr).toContain("a drain of n1 is running");
  expect(availability()).toBe("active");
  world.elect();
  await world.pass(60);
  expect(availability()).toBe("drain");
  expect(leftOnN1()).toEqual([]);
  expect(world.running).toHaveLength(2);
  expect(await world.skep(`operation attach ${id}`)).toMatchObject({ status: 0 });
});

test("a failed move leaves the node active", async () => {
  world.ports.refuse("first pass", "the disk is full");
  const { status, stderr } = await world.skep(DRAIN);
  expect(status).toBe(1);
  expect(stderr).toMatch(/move of the volume a to n\d has failed: .*the disk is full/);
  expect(availability()).toBe("active");
});

test("a volume goes to a node that has room for it, and not to one that is leaving", async () => {
  world.ports.freeBytes = { n2: 0, n3: 1_000, n4: 1_000 };
  const { status, stdout } = await world.skep(`${DRAIN} n3`);
  expect(status).toBe(0);
  expect(stdout).toMatch(/volume a has moved to n4\n[^]*volume b has moved to n4/);
  expect(world.disks).toEqual(["n4 a=old", "n4 b=old"]);
});

test("Ctrl-C stops a drain before its next move", async () => {
  const interruption = new AbortController();
  let finishPass = (): void => undefined;
  world.ports.during("first pass", () => new Promise<void>((resolve) => (finishPass = resolve)));
  world.clock.after(500, () => interruption.abort(new Error("interrupted")));
  const { status, stderr } = await world.skep(DRAIN, { interrupted: interruption.signal });
  expect(status).toBe(130);
  expect(stderr).toContain("The drain of n1 was cancelled.\nThe move goes on.");
  finishPass();
  await world.pass(60);
  expect(availability()).toBe("active");
  expect(leftOnN1()).toEqual(["n1 b=old"]);
});

test("a drain waits for a backup of its volume, up to its timeout", async () => {
  await world.setPolicies({ a: { schedule: "@yearly" } });
  await world.pass(1);
  world.ports.hang("upload");
  await world.begin("backup");
  const { stderr } = await world.skep(`${DRAIN} --timeout 3s`);
  expect(stderr).toContain("n1: gave up after 3 s: a backup of a is running");
  await beginDrain("n1");
  expect((await world.skep("operation cancel a")).stdout).toContain("it was cancelled");
  await world.pass(60);
  expect(availability()).toBe("drain");
});

test("a handover goes on after an election, and after a group that cannot move", async () => {
  world.ports.hang("first pass");
  const id = await begin("nodes/n1/handover", { Successor: "n4", Volumes: ["a", "b"] });
  world.ports.refuse("first pass", "the disk is full");
  world.elect();
  await world.pass(60);
  expect(world.disks).toEqual(["n1 a=old", "n4 b=old"]);
  const { status, stderr } = await world.skep(`operation attach ${id}`);
  expect(status).toBe(1);
  expect(stderr).toContain("the move of the volume a to n4 has failed");
});
