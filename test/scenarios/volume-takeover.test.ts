/** The volumes and backups of release 0.3.0 become records. */
import { expect, test } from "vitest";

import { repositoryFacts } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { type BackupRecord, CLUSTER_BACKUP } from "../../shared/model/backup.js";
import type { NodeId } from "../../shared/model/ids.js";
import { sampleNode } from "../samples/objects.js";
import { type Disk, RELEASE, VolumeWorld } from "./volume-world.js";

const [N1, N2] = ["n1", "n2"] as [NodeId, NodeId];
const ORIGINAL = { data: { id: "a", slot: "db.1" } };
const RESTORED = { data: { id: "b", slot: "db.1", restoredMs: 1_000 } };
const [FORMER, SCRATCH] = ["skep-backup-r-1-former", "skep-backup-r-1-scratch"];
const ASIDE = { [FORMER]: { id: "f" }, [SCRATCH]: { id: "s" } };
const UNDO = {
  cleanups: [
    { nodeId: N1, name: SCRATCH },
    { nodeId: N1, name: FORMER },
    { nodeId: N1, name: "data", putBack: { from: FORMER, slot: "db.1", restoredAt: "" } },
  ],
};
const REQUEST = { id: "r", operation: "restore", by: "user", startedAtMs: 1 } as const;
const LOG = {
  lastGoodMs: 5,
  snapshots: [{ id: "s", atMs: 5, content: "files", bytes: 1 }],
  incomplete: ["i"],
  plan: { schedules: "h", sinceMs: 1, backupAfterMs: 2, verifyAfterMs: 3 },
  history: [{ ...REQUEST, endedAtMs: 2, result: "completed", message: "done" }],
} as const;

/** The manager `old` keeps the leader from storing records. */
async function beforeUpgrade(
  disks: Disk[],
  ...records: Partial<BackupRecord>[]
): Promise<VolumeWorld> {
  const cluster = await VolumeWorld.start();
  const { world } = cluster;
  const old = sampleNode({ id: "old", release: { Version: "0.3.0", StateFormat: 8 } });
  await world.change({
    kind: "create-node",
    node: { ...old, manager: { memberId: "m", address: "" } },
  });
  for (const [at, disk] of disks.entries()) await cluster.join(`n${at + 1}`, disk);
  const { epoch } = world.view.cluster()!;
  const plain = {
    id: "data",
    epoch,
    version: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    cleanups: [],
    superseded: [],
    ...LOG,
  };
  for (const record of records)
    await world.change({ kind: "put-backup", backupRecord: { ...plain, ...record } });
  await cluster.create("db");
  return cluster;
}

async function upgrade(cluster: VolumeWorld): Promise<void> {
  const before = await cluster.records();
  expect(cluster.world.view.records()).toEqual([]);
  await cluster.report("old", {}, { Release: RELEASE });
  expect(await cluster.records()).toEqual(before);
  expect(cluster.world.view.backups()).toEqual([]);
}

test("settings, backups and history are kept, and an operation that ran has failed", async () => {
  const settings = { repository: "/backups", image: "restic", schedule: "@hourly", keep: "1" };
  const run = { ...REQUEST, id: "open", attempts: 1, step: "" };
  const cluster = await beforeUpgrade([ORIGINAL], { run }, { id: CLUSTER_BACKUP, settings });
  await upgrade(cluster);
  expect(repositoryFacts(cluster.world.view)).toEqual({ settings, backups: LOG });
  expect(cluster.volume()).toMatchObject({
    copies: [{ id: "a", role: "current", lineage: "" }],
    backups: { ...LOG, history: [{ id: "open", result: "failed" }, ...LOG.history] },
  });
});

test.each([
  ["a restored copy wins", [ORIGINAL, RESTORED], {}, "n2"],
  [
    "the copy of a failed restore does not",
    [ORIGINAL, RESTORED],
    { cleanups: [{ nodeId: N2, name: "data" }] },
    "n1",
  ],
  [
    "a superseded copy does not, even as the last",
    [ORIGINAL],
    { superseded: [{ nodeId: N1, restoredAt: "" }] },
    "backup restore",
  ],
  ["the original stays if a restore has not touched it", [{ ...ORIGINAL, ...ASIDE }], UNDO, "n1"],
])("%s", async (_name, disks, record, expected) => {
  const cluster = await beforeUpgrade(disks, record);
  expect(await cluster.tasks()).toEqual([
    expected.length > 2 ? expect.stringContaining(expected) : expected,
  ]);
  await upgrade(cluster);
});

test.each([
  ["removed", ASIDE, "n1 current → data, n1 scratch"],
  ["replaced", { ...RESTORED, ...ASIDE }, "n1 current → data, n1 kept → data.kept-b, n1 scratch"],
])(
  "a restore that has %s the original is undone before the task starts",
  async (_how, disk, copies) => {
    const cluster = await beforeUpgrade([disk], UNDO);
    await upgrade(cluster);
    expect(await cluster.records()).toEqual([`data [] ${copies}`]);
    expect(await cluster.tasks()).toEqual(['volume "data" is being put in place on n1']);
    await cluster.report("n1", { data: { id: "f" } });
    expect(await cluster.records()).toEqual(["data [db.1] n1 current"]);
  },
);

test("a running task keeps its copy, whatever the label of another says", async () => {
  const cluster = await beforeUpgrade([ORIGINAL, {}]);
  await cluster.report("n2", RESTORED);
  await upgrade(cluster);
  expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 kept"]);
});
