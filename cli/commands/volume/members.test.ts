/** What the commands do with the key of one member of replicated data, and what they ask first. */
import { describe, expect, test } from "vitest";

import { OperationWorld } from "../../../test/backups/operation-world.js";
import { runAdvice } from "../../../test/setup/advice.js";

const POLICY = ["replicated=true", "dump=dump", "load=load"]
  .map((setting) => `--label skep.backup.data.${setting}`)
  .join(" ");
const LABEL = "--label skep.volumes.replicated=true";

let world: OperationWorld;

const skep = (line: string) => world.skep(line);

async function succeed(line: string): Promise<void> {
  const { status, stderr } = await skep(line);
  expect(status, stderr).toBe(0);
}

/** Each member has the text `live`. */
async function startMembers(labels = POLICY): Promise<void> {
  world = await OperationWorld.startWithApi();
  await succeed(
    `service create -d --no-resolve-image --update-monitor 1ms --name db --replicas 3 --replicas-max-per-node 1 --mount src=data,dst=/data ${labels} db`,
  );
  await world.pass(10);
  for (const disk of world.ports.disks) disk.text = "live";
  expect(members()).toEqual(["n1", "n2", "n3"]);
}

/** By slot, the node of each member, or why it waits. */
function members(): string[] {
  return world.view
    .tasksOfService(world.view.serviceByName("db")!.id)
    .filter(({ desired }) => desired === "running")
    .sort((a, b) => a.slot - b.slot)
    .map(({ nodeId, status }) => (status.state === "running" ? nodeId! : (status.error ?? "")));
}

/** A restore long ago has left the kept backup `january`, and the data is `december` now. */
async function rehearseRestore(): Promise<void> {
  world.ports.live = "january";
  await succeed("backup run data");
  await succeed("backup restore data");
  world.ports.live = "december";
}

/** The member moves to n4 with its data, and leaves a kept copy `old` behind. */
async function leaveKeptCopy(slot: number): Promise<void> {
  world.ports.find(`n${slot}`, "data")!.text = "old";
  await world.pass(10);
  const labels = {
    "skep.slot": `db.${slot}`,
    "skep.restored": new Date(world.clock.wallMs()).toISOString(),
  };
  world.ports.disks.push({ node: "n4", id: "moved", name: "data", text: "live", labels });
  world.ports.onChange();
  await world.pass(30);
  expect(members()[slot - 1]).toBe("n4");
}

async function lose(...nodes: string[]): Promise<void> {
  for (const node of nodes) await world.setState(node, "down");
  world.ports.disks = world.ports.disks.filter(({ node }) => !nodes.includes(node));
  for (const node of nodes) await succeed(`node rm --force ${node}`);
  await world.pass(30);
}

describe("the key of one member", () => {
  test("is refused by a revert if the member has no kept copy", async () => {
    await startMembers();
    await rehearseRestore();
    const { status, stderr } = await skep("volume revert data@db.3");
    expect([status, world.ports.live]).toEqual([1, "december"]);
    expect(stderr).toContain("volume data@db.3 has no kept copy");
    await runAdvice(stderr, "volume revert", skep);
    expect(world.ports.live).toBe("january");
  });

  test("reverts that member alone", async () => {
    await startMembers();
    await rehearseRestore();
    await leaveKeptCopy(3);
    await succeed("volume revert data@db.3");
    expect(world.disks).toEqual([
      "n1 data=live",
      "n2 data=live",
      "n3 data=old",
      "n4 data.kept=live",
    ]);
    expect(world.ports.live).toBe("december");
  });

  test("that is also the name of the data is refused if a revert could mean either", async () => {
    await startMembers();
    await rehearseRestore();
    await leaveKeptCopy(1);
    const { status, stderr } = await skep("volume revert data");
    expect([status, world.ports.live]).toEqual([1, "december"]);
    await runAdvice(stderr, "volume revert --copy", skep);
    expect([members(), world.ports.live]).toEqual([["n1", "n2", "n3"], "december"]);
    await runAdvice(stderr, "volume revert data@", skep);
    expect(world.ports.live).toBe("january");
  });

  test.each(["run", "restore", "verify"])("is refused by backup %s", async (verb) => {
    await startMembers();
    await rehearseRestore();
    world.ports.calls.length = 0;
    const { status, stderr } = await skep(`backup ${verb} data@db.3`);
    expect([status, world.ports.calls]).toEqual([1, []]);
    await runAdvice(stderr, `backup ${verb} data@replicated`, skep);
  });

  test.each(["backup", "volume"])("cancels no operation of all members: %s", async (noun) => {
    await startMembers();
    world.ports.hang("upload");
    await succeed("backup run -d data");
    expect((await skep(`${noun} cancel data@db.3`)).stderr).toContain("no operation on data@db.3");
    await succeed(`${noun} cancel data`);
  });

  test("moves and removes that member's copies alone", async () => {
    await startMembers();
    await succeed("volume move --stop --to n4 data@db.3");
    expect(world.disks).toEqual(["n1 data=live", "n2 data=live", "n4 data=live"]);
    await succeed("service rm db");
    await succeed("volume rm data@db.3");
    expect(world.disks).toEqual(["n1 data=live", "n2 data=live"]);
  });

  test("is no name for an archive", async () => {
    await startMembers();
    const withArchive = (line: string) => world.skep(line, { input: "archive" });
    const { stderr } = await withArchive("volume restore --node n4 data@db.3 -");
    expect(world.disks).toHaveLength(3);
    await runAdvice(stderr, "volume restore", withArchive, { NODE: "n4", FILE: "-" });
    expect(world.disks).toContain("n4 data=archive");
  });
});

describe("a key that no member has", () => {
  test.each(["backup run", "volume revert", "volume move --to n4", "volume rm", "volume inspect"])(
    "is refused by %s, with the keys that exist",
    async (command) => {
      await startMembers();
      await succeed("backup ls --refresh");
      await rehearseRestore();
      const { status, stderr } = await skep(`${command} data@db.1`);
      expect([status, world.ports.live]).toEqual([1, "december"]);
      expect(stderr).toContain("data (db.1 on n1), data@db.2 (db.2 on n2), data@db.3 (db.3 on n3)");
      expect(stderr).toContain("the data of all members");
      expect((await skep("backup ls")).stdout).not.toContain("data@db.1");
    },
  );
});

describe.each([
  ["its backup policy", POLICY],
  ["its label", LABEL],
])("a member that is replicated by %s, and has lost its volume,", (_by, labels) => {
  test("starts empty beside its kept copy", async () => {
    await startMembers(labels);
    await leaveKeptCopy(3);
    await lose("n4");
    expect(members()).toEqual(["n1", "n2", "n3"]);
    expect(world.disks).toEqual(["n1 data=live", "n2 data=live", "n3 data.kept=old", "n3 data="]);
  });

  test("starts empty on a host that returns with an outdated copy", async () => {
    await startMembers(labels);
    await world.setState("n3", "down");
    await leaveKeptCopy(3);
    await lose("n4");
    await world.setState("n3", "ready");
    await world.pass(30);
    expect(members()).toEqual(["n1", "n2", "n3"]);
    expect(world.disks.slice(2)).toEqual(["n3 data.kept=old", "n3 data="]);
  });

  test("waits until another member is ready", async () => {
    await startMembers(labels);
    await leaveKeptCopy(3);
    for (const node of ["n1", "n2"]) await world.setState(node, "down");
    await lose("n4");
    expect(members()[2]).toContain("wait for a ready member that has the data");
    await world.setState("n1", "ready");
    await world.pass(30);
    expect(members()[2]).toBe("n3");
  });

  test.each([1, 3])("waits if the others have started empty: member %i", async (slot) => {
    await startMembers(labels);
    if (labels === POLICY) await rehearseRestore();
    await leaveKeptCopy(slot);
    await lose(...["n1", "n2", "n3", "n4"].filter((node) => node !== `n${slot}`));
    await world.join("n5", "n6");
    await world.pass(30);
    const { live } = world.ports;
    const { stdout } = await skep("service explain db");
    // Another member has started empty on the host with the kept copy.
    await runAdvice(stdout, "volume move", skep, { NODE: "n6" });
    await runAdvice(stdout, "volume revert", skep);
    expect(members()[slot - 1]).toBe(`n${slot}`);
    expect(world.disks).toEqual([`n${slot} data=old`, "n5 data=", "n6 data="]);
    expect(world.ports.live).toBe(live);
  });
});

test("a replica that no other can fill waits beside its kept copy", async () => {
  await startMembers("--label skep.volumes.stay=true");
  await leaveKeptCopy(3);
  await lose("n4");
  expect(members()[2]).toContain('volume "data" is missing: return to a kept copy');
});
