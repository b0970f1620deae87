/** Backups, restores and verifications of replicated and shared data, through the keeper. */
import { describe, expect, test } from "vitest";

import type { Mount } from "../../../../shared/docker-api/mount.js";
import type { BackupSettings } from "../../../../shared/model/backup-policy.js";
import { READY } from "../../../../shared/model/settings/table/ready.js";
import { N1, N2, OperationWorld } from "../../../../test/backups/operation-world.js";
import { volumeMount } from "../../../../test/backups/policies.js";
import { APP, emptyDisks, promote, start } from "../../../../test/backups/replicated-world.js";
import { backupKeyOf, findVolume } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { showBackups } from "../api/core/show-backups.js";
import { checkBackupPolicies } from "../backups/core/check-policies.js";
import { stoppedForRoom } from "../backups/core/no-room-error.js";
import { UnchangedError } from "../backups/core/unchanged-error.js";
import { explainVolumes } from "./core/user-requests/explain-volumes.js";
import { cancelOperation } from "./requests.js";

const KEY = "a@replicated";
const GROUP = { volumes: [KEY] };
const REPLICATED = { replicated: "true", dump: "dump", load: "load", keep: "all" };
const HOURLY = { ...REPLICATED, schedule: "@hourly" };
const withOptions = (Options: Record<string, string>): Mount => ({
  ...volumeMount("a"),
  VolumeOptions: { DriverConfig: { Options } },
});
const NFS = withOptions({ type: "nfs", device: ":/a" });

/** It has a backup of `old`, and the content `new`. */
async function withBackup(policy: BackupSettings, mount?: Mount): Promise<OperationWorld> {
  const world = await start(policy, mount);
  await world.run("backup", { volumes: [backupKeyOf(world.view, "a")] });
  world.ports.live = "new";
  return world;
}

const stored = ({ ports }: OperationWorld) => ports.stored.map(({ text }) => text);
const transfers = ({ ports }: OperationWorld) =>
  ports.calls.filter((call) => /^(?:upload|overwrite)/.test(call));
const listed = ({ clock, view }: OperationWorld) =>
  showBackups(view, clock.wallMs())
    .Volumes.slice(1)
    .map(({ Name, Problems }) => [Name, ...Problems].join(": "));
const andHang = (act: () => unknown) => () => new Promise(() => void act());

describe("replicated data", () => {
  test.each([
    ["a", "a@app.2"],
    ["a-{{.Task.Slot}}", "a-2"],
  ])("in %s has one schedule, history and retention", async (source, member) => {
    const world = await start({ ...HOURLY, keep: "2" }, volumeMount(source));
    await world.pass(3_600);
    await promote(world, N1);
    await world.pass(7_200);
    expect(transfers(world)).toEqual(["upload on n2", "upload on n1", "upload on n1"]);
    expect(stored(world)).toHaveLength(2);
    expect(listed(world)).toEqual([KEY]);
    expect(["a", member].map((name) => backupKeyOf(world.view, name))).toEqual([KEY, member]);
  });

  test("is dumped by another member if the first is lost midway", async () => {
    const world = await start(REPLICATED);
    world.ports.during(
      "upload on n2",
      andHang(() => world.setState(N2, "down")),
    );
    expect(await world.run("backup", GROUP)).toMatch(
      /^completed: backup 00000001 is stored.*is down$/,
    );
    expect(transfers(world)).toEqual(["upload on n2", "upload on n1"]);
  });

  test.each([
    [{ [READY.labels.cmd]: "follows" }, "n1"],
    [{ [READY.labels.port]: "5432" }, "n2"],
  ])("with the readiness check %j is dumped on %s", async (checks, node) => {
    const world = await start(REPLICATED, undefined, checks);
    await world.run("backup", GROUP);
    expect(transfers(world)).toEqual([`upload on ${node}`]);
  });

  test("is dumped by the primary if the standby fails, and before a restore", async () => {
    const world = await start(REPLICATED, undefined, { [READY.labels.cmd]: "follows" });
    world.ports.refuse("upload on n1", "conflict with recovery");
    expect(await world.run("backup", GROUP)).toMatch(/^completed.*conflict with recovery/);
    expect(transfers(world)).toEqual(["upload on n1", "upload on n2"]);
    await world.run("restore", GROUP);
    expect(transfers(world)).toEqual(["upload on n2", "overwrite on n2"]);
  });

  test("is not dumped by another member if the first has run out of room", async () => {
    const world = await start(REPLICATED);
    world.ports.during("upload", () => Promise.reject(stoppedForRoom("it", "n2 is short")));
    expect(await world.run("backup", GROUP)).toMatch(/^failed: .*lack of room: n2 is short$/);
    expect(transfers(world)).toEqual(["upload on n2"]);
  });

  test("is not loaded if a standby lacks room, and is verified where there is room", async () => {
    const world = await withBackup(HOURLY);
    world.ports.freeBytes = { n1: 100, n2: 101 };
    expect(await world.run("restore", GROUP)).toBe(
      "failed: there is no room for the restore, which needs 1B: node n1 has 100B free in /docker, and Skep leaves 100B to the services; no data was changed",
    );
    expect([transfers(world), world.ports.live]).toEqual([[], "new"]);
    expect(listed(world).join()).not.toContain("unfinished");
    expect(await world.run("verify", GROUP)).toMatch(/^completed/);
    expect(await world.run("verify", { ...GROUP, nodeId: N1 })).toContain("there is no room");
  });

  test("is loaded while the disks of all members are watched", async () => {
    const world = await withBackup(REPLICATED, volumeMount("a-{{.Task.Slot}}"));
    await world.run("restore", GROUP);
    expect(world.ports.watched).toEqual([
      { nodeId: N1, volume: "a-1" },
      { nodeId: N2, volume: "a-2" },
    ]);
  });

  test("is restored through the primary, and reverted even after later backups", async () => {
    const world = await withBackup({ ...REPLICATED, keep: "1" });
    expect(await world.run("restore", GROUP)).toMatch(
      /^completed: backup 00000001 .* --copy 00000002 a@replicated/,
    );
    expect(transfers(world)).toEqual(["upload on n2", "overwrite on n2"]);
    await world.run("backup", GROUP);
    expect(stored(world)).toEqual(["old", "new"]);
    for (const text of ["new", "old"]) {
      await world.run("revert", GROUP);
      expect(world.ports.live).toBe(text);
    }
  });

  test("is not overwritten without a backup of it, unless the user gives it up", async () => {
    const world = await withBackup(REPLICATED);
    world.ports.refuse("upload");
    expect(await world.run("restore", GROUP)).toMatch(/^failed: .*--discard-current/);
    expect(world.ports.live).toBe("new");
    await world.run("restore", { ...GROUP, discardsCurrent: true });
    expect(transfers(world)).toEqual(["overwrite on n2"]);
  });

  test.each<[string, (world: OperationWorld) => void]>([
    [
      "is cancelled after its backup",
      ({ ports, store }) =>
        ports.during("upload", () =>
          ports.during("list", () => store.update((tx) => cancelOperation(tx, KEY))),
        ),
    ],
    [
      "is cancelled during a load that then says so",
      ({ ports, store }) =>
        ports.during("overwrite", async () => {
          await store.update((tx) => cancelOperation(tx, KEY));
          ports.live = "new";
          throw new UnchangedError(new Error("the load was ended"));
        }),
    ],
    [
      "has a load that is refused",
      ({ ports }) =>
        ports.during("overwrite", () => {
          ports.live = "new";
          throw new UnchangedError(new Error("the load has failed"));
        }),
    ],
  ])("stays as it was, with its schedule, if a restore %s", async (_title, fault) => {
    const world = await withBackup(HOURLY);
    const { content } = findVolume(world.view, KEY)!;
    fault(world);
    expect(await world.run("restore", GROUP)).toMatch(/^failed: .*; no data was changed$/);
    expect(findVolume(world.view, KEY)).toMatchObject({ backups: { snapshots: { length: 1 } } });
    expect(findVolume(world.view, KEY)?.content).toEqual(content);
    world.ports.live = "newer";
    await world.pass(3_600);
    expect([stored(world), listed(world)]).toEqual([["newer", "old"], [KEY]]);
  });

  test("is not loaded in a standby", async () => {
    const world = await withBackup(REPLICATED);
    await promote(world);
    expect(await world.run("restore", GROUP)).toContain(
      "waiting: service app has no ready primary",
    );
    world.ports.during("upload on n2", () => promote(world, N1));
    await promote(world, N2);
    await world.pass(10);
    expect(transfers(world)).toEqual(["upload on n2", "upload on n1", "overwrite on n1"]);
  });

  test.each<[string, (world: OperationWorld) => () => unknown]>([
    ["the leader changed", (world) => andHang(() => world.elect())],
    ["cancelled", ({ store }) => andHang(() => store.update((tx) => cancelOperation(tx, KEY)))],
    ["no longer the primary", (world) => () => promote(world, N1)],
    ["is down", (world) => andHang(() => world.setState(N2, "down"))],
  ])("has a load that fails, and is not repeated: %s", async (cause, fault) => {
    const world = await withBackup(HOURLY);
    world.ports.during("overwrite", fault(world));
    await world.run("restore", GROUP);
    await world.pass(60);
    expect(world.result(KEY)).toMatch(new RegExp(`^failed: .*${cause}.*partly restored.*00000002`));
    await world.pass(3_600);
    expect(transfers(world)).toEqual(["upload on n2", "overwrite on n2"]);
    expect(listed(world).join()).toContain("its last restore is unfinished");
    await promote(world, N1);
    await world.run("restore", GROUP);
    expect(world.ports.live).toBe("old");
    await world.run("revert", GROUP);
    expect(world.ports.live).toBe("new");
  });

  test("is not in doubt if its first backup precedes the reports of its volumes", async () => {
    const world = await start(REPLICATED);
    const disks = world.ports.disks.splice(0);
    await world.run("backup", GROUP);
    world.ports.disks = disks;
    world.ports.onChange();
    await world.pass(10);
    expect([...stored(world), ...listed(world)]).toEqual(["old", KEY]);
  });

  test("has no scheduled backup of new members whose volumes are not reported yet", async () => {
    const world = await withBackup(HOURLY);
    const disks = world.ports.disks.splice(0);
    world.ports.onChange();
    await world.pass(3_900);
    expect(stored(world)).toEqual(["old"]);
    world.ports.disks = disks;
    world.ports.onChange();
    await world.pass(3_600);
    expect(stored(world)[0]).toBe("new");
  });

  test("keeps its lineage while its members are replaced one by one", async () => {
    const world = await withBackup(HOURLY);
    for (const node of [N1, N2]) await emptyDisks(world, node);
    await world.pass(3_600);
    expect(stored(world)).toEqual(["new", "old"]);
    expect(new Set(world.ports.stored.map(({ snapshot }) => snapshot.lineage)).size).toBe(1);
  });

  test.each([
    ["restore", true],
    ["backup", false],
  ] as const)(
    "that has started empty has no scheduled backup until a user's %s",
    async (operation, isContinued) => {
      const world = await withBackup(HOURLY);
      await emptyDisks(world, N1, N2);
      await world.pass(3_600);
      expect(stored(world)).toEqual(["old"]);
      expect(listed(world).join()).toContain("may have started empty");
      await world.run(operation, GROUP);
      await world.pass(3_600);
      expect(listed(world)).toEqual([KEY]);
      const lineages = world.ports.stored.map(({ snapshot }) => snapshot.lineage);
      expect(lineages[0] === lineages.at(-1)).toBe(isContinued);
    },
  );

  test("takes over from a single volume, whose dumps it can load and whose loss holds no task", async () => {
    const world = await OperationWorld.start({ a: { dump: "dump", load: "load" } });
    await world.run("backup");
    await world.setPolicies({ a: REPLICATED });
    expect(await world.run("restore", { ...GROUP, snapshotId: "00000001" })).toMatch(/^completed/);
    await world.apply({ kind: "remove-node", nodeId: N1 });
    await world.pass(30);
    expect(world.running).toEqual(["db on n2"]);
  });
});

describe("a shared volume", () => {
  const POLICY = { schedule: "@hourly", keep: "all" };

  test("is backed up once, by a node that can read it", async () => {
    const world = await start(POLICY, NFS);
    world.ports.refuse("upload on n1", "it is not mounted");
    await world.pass(3_600);
    expect(stored(world)).toEqual(["old"]);
    expect(listed(world)).toEqual(["a"]);
    expect(world.result()).toMatch(/^completed.*it is not mounted/);
  });

  test("is restored while its tasks are stopped, also across a change of leader", async () => {
    const world = await withBackup(POLICY, NFS);
    const running: string[] = [];
    world.ports.during("upload", () => running.push(...world.running));
    world.ports.hang("overwrite");
    await world.run("restore");
    expect(explainVolumes(world.view, world.view.service(APP)!, 0).join()).toContain(
      'a restore of volume "a" is running',
    );
    await world.setAvailability(N2, "drain");
    await world.pass(30);
    world.ports.during("overwrite", () => running.push(...world.running));
    world.elect();
    await world.pass(30);
    expect(running).toEqual([]);
    expect(world.result()).toMatch(/^completed/);
    expect([world.ports.live, ...stored(world)]).toEqual(["old", "new", "old"]);
    expect(world.running).toEqual(["app on n1", "app on n1"]);
  });

  test("is verified on a scratch volume", async () => {
    const world = await withBackup(POLICY, NFS);
    expect(await world.run("verify")).toMatch(/^completed/);
    expect(world.ports.calls).toEqual([
      "list",
      "create a.scratch on n1",
      "verify",
      "discard a.scratch on n1",
    ]);
  });

  test("is not backed up while a task uses a local volume of its name", async () => {
    const world = await start(POLICY, NFS);
    world.ports.disks.push({ node: N2, id: "local", name: "a", text: "", labels: {} });
    world.ports.onChange();
    expect(await world.run("backup")).toMatch(
      /^failed: .* use a local volume a in place of the share/,
    );
  });

  test("is not restored without a policy, or on one node", async () => {
    await expect((await start({}, NFS)).begin("restore")).rejects.toThrow(
      "give the volume a backup policy",
    );
    await expect((await start(POLICY, NFS)).begin("restore", { nodeId: N1 })).rejects.toThrow(
      "cannot be put on one node",
    );
  });
});

test.each<[string, BackupSettings, Mount?]>([
  ["replicated needs dump and load", { replicated: "true" }],
  ["while its members run", { ...REPLICATED, stop: "true" }],
  ["refilled by the others", { ...REPLICATED, recover_after: "1m" }],
  ["cannot be used with stop", { stop: "true" }, NFS],
  ["not lost with a node", { recover_after: "1m" }, NFS],
  ["x-shared: true", { keep: "1" }, withOptions({ o: "bind", device: "/a" })],
  ["without placeholders", { keep: "1" }, withOptions({ type: "nfs", device: ":/{{.Task.Slot}}" })],
])("a policy is refused: %s", async (message, policy, mount) => {
  const { view } = await start(policy, mount);
  expect(() => checkBackupPolicies(view, view.service(APP)!)).toThrow(message);
});
