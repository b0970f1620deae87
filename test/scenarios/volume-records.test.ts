/** Which copy of a volume is current, and where its tasks start, as hosts and services come and go. */
import { describe, expect, test } from "vitest";

import { groupOf } from "../../manager/features/volumes/records/core/volume-group.js";
import { putRepository } from "../../manager/features/volumes/records/write-volumes.js";
import {
  policyOf,
  repositoryFacts,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import { RECORDS_FORMAT } from "../../manager/store/core/manager-formats.js";
import { backupNeedsKey } from "../../manager/store/core/needs-key.js";
import { sampleSecret } from "../store/samples.js";
import { editSpec } from "./service-options.js";
import { VolumeWorld } from "./volume-world.js";

const A = { data: { id: "a", slot: "db.1" } };
const LATER_MS = Date.UTC(2100, 0);
const RESTORED = { data: { id: "b", restoredMs: LATER_MS } };
const saying = (text: string): unknown => expect.stringContaining(text);

/** The copy `a` is on n1, and n2 and n3 have none. */
async function withDatabase(options = {}): Promise<VolumeWorld> {
  const cluster = await VolumeWorld.start(A, {}, {});
  await cluster.create("db", options);
  return cluster;
}

describe("a copy follows its disk", () => {
  test.each([
    ["down", "n1", A],
    ["ready", "n1", A],
    ["down", "renamed", A],
    ["down", "n1", { data: { slot: "db.1" } }],
  ] as const)("from a node that is %s to the host %s: %j", async (state, hostname, disk) => {
    const cluster = await VolumeWorld.start(disk, {});
    await cluster.create("db");
    await cluster.setState("n1", state);
    await cluster.join("again", disk, hostname);
    expect(await cluster.records()).toEqual(["data [db.1] again current"]);
    await cluster.setState("n1", "down");
    expect(await cluster.tasks()).toEqual(["again"]);
  });

  test("and does not come back from the former node's description once it is replaced", async () => {
    const cluster = await withDatabase();
    await cluster.setState("n1", "down");
    await cluster.join("again", A, "n1");
    await cluster.settle();
    await cluster.report("again", { data: { id: "new" } });
    expect(await cluster.records()).toEqual(["data [db.1] again current"]);
  });

  test("but not to a clone that ran beside it", async () => {
    const cluster = await withDatabase();
    await cluster.join("clone", A);
    await cluster.settle();
    await cluster.setState("n1", "down");
    expect(await cluster.records()).toEqual([
      "data [db.1] n1 current",
      "data@clone [] clone current",
    ]);
  });

  test("and keeps its lineage when its agent is upgraded, but not when it is created again", async () => {
    const cluster = await VolumeWorld.start({ data: { slot: "db.1" } });
    await cluster.create("db");
    await cluster.backUp();
    const { lineage } = currentCopy(cluster.volume())!;
    await cluster.report("n1", A);
    await cluster.settle();
    expect(cluster.volume().copies).toMatchObject([{ id: "a", lineage, role: "current" }]);
    await cluster.report("n1", { data: { id: "new" } });
    expect(cluster.volume().copies).toMatchObject([{ id: "new", lineage: "new", role: "current" }]);
  });
});

describe("a second copy", () => {
  test("that was made by hand is kept, and not used by a service that is created again", async () => {
    const cluster = await withDatabase();
    await cluster.report("n2", { data: { id: "b" } });
    await cluster.remove("db");
    await cluster.create("db");
    expect(await cluster.tasks()).toEqual(["n1"]);
    expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 kept"]);
  });

  test("from an archive becomes current, and the former does not win as the last one", async () => {
    const cluster = await withDatabase();
    await cluster.report("n2", RESTORED);
    expect(await cluster.tasks()).toEqual(["n2"]);
    await cluster.removeNode("n2");
    expect(await cluster.tasks()).toEqual([saying("`skep volume revert data`")]);
  });

  test("from the move of an earlier client becomes current when the original is removed", async () => {
    const cluster = await withDatabase({ replicas: "0" });
    await cluster.backUp();
    await cluster.report("n2", { data: { id: "b", slot: "db.1" } });
    expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 kept"]);
    await cluster.report("n1", {});
    expect(cluster.volume().copies).toMatchObject([{ id: "b", lineage: "a", role: "current" }]);
  });

  test.each([A, { data: { id: "a" } }])(
    "of unknown age is chosen by a constraint: %j",
    async (disk) => {
      const cluster = await VolumeWorld.start(disk, { data: { id: "b" } });
      await cluster.create("db");
      expect(await cluster.tasks()).toEqual([saying('volume "data" has copies on n1')]);
      await cluster.remove("db");
      await cluster.create("db", { constraint: "id=n2" });
      await cluster.remove("db");
      await cluster.create("db");
      expect(await cluster.tasks()).toEqual(["n2"]);
    },
  );

  test("that is outdated is set aside before a global service starts on its node", async () => {
    const cluster = await withDatabase();
    await cluster.report("n2", RESTORED);
    await cluster.create("agent", { mode: "global" });
    expect(await cluster.tasks("agent")).toEqual([saying("outdated copy"), "n2", "n3"]);
    expect(await cluster.records()).toContain(
      "data [agent.n2 db.1] n1 kept → data.kept-a, n2 current",
    );
    await cluster.report("n1", { "data.kept-a": A.data });
    expect(await cluster.tasks("agent")).toEqual(["n1", "n2", "n3"]);
    expect(await cluster.records()).toContain("data [agent.n2 db.1] n1 kept, n2 current");
  });
});

describe("after the removal of its node", () => {
  test.each([
    {},
    { replicas: "2" },
    { stay: "false" },
    { mode: "global" },
    { mode: "global-job" },
    { mode: "replicated-job" },
  ])(
    "a volume with backups is not replaced by an empty one, until a user creates it: %j",
    async (mode) => {
      const cluster = await VolumeWorld.start({});
      await cluster.create("db", mode);
      await cluster.create("web", { replicas: "2" });
      await cluster.backUp();
      await cluster.removeNode("n1");
      await cluster.join("n2", {});
      await cluster.create("late");
      const all = async (): Promise<string[]> => [
        ...(await cluster.tasks()),
        ...(await cluster.tasks("web")),
        ...(await cluster.tasks("late")),
      ];
      const waiting = await all();
      expect(waiting.length).toBeGreaterThan(3);
      expect(waiting).toEqual(waiting.map(() => saying("`skep backup restore ")));
      await cluster.report("n2", { data: { id: "b" } });
      expect(await all()).toEqual(waiting.map(() => "n2"));
    },
  );

  test("one without backups starts empty, and is kept if its disk returns", async () => {
    const cluster = await VolumeWorld.start(RESTORED, {});
    await cluster.create("db");
    await cluster.removeNode("n1");
    expect(await cluster.tasks()).toEqual(["n2"]);
    await cluster.join("again", RESTORED, "n1");
    expect(await cluster.records()).toEqual(["data [db.1] again kept, n2 current"]);
  });

  test("replicas that shared it get one each", async () => {
    const cluster = await VolumeWorld.start({});
    await cluster.create("db", { replicas: "2" });
    expect(await cluster.records()).toEqual(["data [db.1 db.2] n1 current"]);
    for (const id of ["n2", "n3"]) await cluster.join(id, {});
    await cluster.removeNode("n1");
    expect((await cluster.tasks()).sort()).toEqual(["n2", "n3"]);
  });

  test("the record of a global service's volume is dropped", async () => {
    const cluster = await VolumeWorld.start({}, {});
    await cluster.create("db", { mode: "global" });
    await cluster.removeNode("n2");
    expect(await cluster.records()).toEqual([saying("[db.n1] n1 current")]);
  });
});

describe("slots", () => {
  test.each(["data", "data-{{.Task.Slot}}", "data-{{.Node.Hostname}}"])(
    "return to their own %s, which has the policy",
    async (volume) => {
      const cluster = await VolumeWorld.start({}, {});
      await cluster.create("db", { replicas: "2", volume });
      const before = await cluster.tasks();
      await cluster.remove("db");
      await cluster.join("a", {});
      await cluster.create(
        "db",
        { replicas: "2", volume },
        { [`skep.backup.${volume}.keep`]: "1" },
      );
      expect(await cluster.tasks()).toEqual(before);
      const withPolicy = { facts: { policy: { settings: { keep: "1" } } } };
      expect(cluster.world.view.records()).toMatchObject([withPolicy, withPolicy]);
    },
  );

  test.each([
    ["db", "which has label id=n1"],
    ["renamed", 'volume "data" is only on n1'],
  ])("of %s wait if a constraint excludes the current copy", async (name, reason) => {
    const cluster = await withDatabase();
    await cluster.remove("db");
    await cluster.create(name, { constraint: "id!n1" });
    expect(await cluster.tasks(name)).toEqual([saying(reason)]);
  });

  test("that do not stay leave their volume behind", async () => {
    const cluster = await withDatabase({ stay: "false" });
    await cluster.setState("n1", "down");
    expect(await cluster.records()).toEqual(["data [] n1 current", "data@db.1 [db.1] n2 current"]);
  });

  test("wait while their volumes are on different nodes", async () => {
    const cluster = await VolumeWorld.start({}, {});
    const Mounts = ["data", "logs"].map(
      (Source) => ({ Type: "volume", Source, Target: `/${Source}` }) as const,
    );
    await cluster.world.createService(
      editSpec({ Name: "db", TaskTemplate: { ContainerSpec: { Mounts } } }, { image: "v1" }),
    );
    await cluster.settle();
    expect(groupOf(cluster.world.view, "logs")).toMatchObject([{ key: "data" }, { key: "logs" }]);
    await cluster.report("n2", RESTORED);
    expect(await cluster.tasks()).toEqual([saying('"data" is on n2, and volume "logs" is on n1')]);
    await cluster.report("n2", { ...RESTORED, logs: { id: "c", restoredMs: LATER_MS } });
    expect(await cluster.tasks()).toEqual(["n2"]);
  });
});

describe("in a restored state", () => {
  test.each([
    ["removed", {}],
    ["set aside", { "data.kept-a": A.data }],
  ])("a task waits for the successor of a copy that was %s since", async (_how, disk) => {
    const cluster = await withDatabase({ replicas: "0" });
    await cluster.newEpoch();
    await cluster.report("n1", disk);
    await cluster.world.updateService("db", (spec) => editSpec(spec, { replicas: "1" }));
    expect(await cluster.tasks()).toEqual([saying('volume "data" is missing')]);
    await cluster.report("n3", RESTORED);
    expect(await cluster.tasks()).toEqual(["n3"]);
  });

  test.each([{}, { mode: "global" }])(
    "a volume with a policy starts empty only once the repository is listed: %j",
    async (mode) => {
      const cluster = await VolumeWorld.start({});
      const { store, view } = cluster.world;
      const settings = { repository: "/backups", image: "restic", schedule: "@hourly", keep: "1" };
      const list = (): Promise<unknown> => {
        const facts = { ...repositoryFacts(view), settings, knownEpoch: view.cluster()!.epoch };
        return Promise.all([store.update((tx) => putRepository(tx, facts)), cluster.settle()]);
      };
      await list();
      await cluster.create("db", mode, { "skep.backup.data.keep": "1" });
      await cluster.newEpoch();
      await cluster.removeNode("n1");
      await cluster.join("n2", {});
      expect(await cluster.tasks()).toEqual([saying("`skep backup ls --refresh`")]);
      await list();
      expect(await cluster.tasks()).toEqual(["n2"]);
    },
  );

  test("the copy that was restored last wins, although its node reports that later", async () => {
    const cluster = await withDatabase();
    await cluster.newEpoch();
    await cluster.report("n2", RESTORED);
    await cluster.settle();
    await cluster.report("n1", { data: { ...A.data, restoredMs: LATER_MS + 1 } });
    expect(await cluster.tasks()).toEqual(["n1"]);
  });

  test("a slot does not take the copy of another that has moved to its node", async () => {
    const cluster = await withDatabase({ replicas: "2" });
    await cluster.report("n2", { data: { id: "c", slot: "db.2" } });
    await cluster.settle();
    await cluster.newEpoch();
    await cluster.report("n2", { data: { ...RESTORED.data, slot: "db.1" } });
    expect(await cluster.tasks()).toEqual(["n2", saying("is missing")]);
  });

  test("a user chooses if the slot has started empty since", async () => {
    const cluster = await withDatabase();
    await cluster.newEpoch();
    await cluster.report("n2", { data: { id: "b", slot: "db.1" } });
    expect(await cluster.tasks()).toEqual([saying("`skep volume revert --node NODE data`")]);
  });

  test("a user chooses if a task has started on the older copy since the newer one was made", async () => {
    const cluster = await withDatabase({ replicas: "0" });
    const restoredMs = cluster.world.clock.wallMs();
    await cluster.newEpoch();
    await cluster.settle();
    await cluster.world.updateService("db", (spec) => editSpec(spec, { replicas: "1" }));
    expect(await cluster.tasks()).toEqual(["n1"]);
    await cluster.join("n4", { data: { id: "b", restoredMs } });
    expect(await cluster.tasks()).toEqual([saying("`skep volume revert --node NODE data`")]);
  });

  test("a scratch copy is kept, and is current if its disk says so", async () => {
    const cluster = await withDatabase();
    await cluster.report("n2", { "data.scratch-b": { id: "b" } });
    expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 scratch"]);
    const [current, scratch] = cluster.volume().copies;
    await cluster.edit({ copies: [current!, { ...scratch!, renameTo: "data" }] });
    await cluster.newEpoch();
    expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 kept"]);
    await cluster.report("n2", RESTORED);
    expect(await cluster.tasks()).toEqual(["n2"]);
  });
});

test("a scratch copy that is reported late stays one, also while the current copy has no node", async () => {
  const cluster = await withDatabase();
  await cluster.backUp();
  await cluster.removeNode("n1");
  await cluster.report("n2", { "data.scratch-b": { id: "b" } });
  expect(await cluster.records()).toEqual(["data [db.1] n1 current, n2 scratch"]);
});

test("a policy outlasts its service while another uses the volume, but not the removal of its labels", async () => {
  const cluster = await withDatabase();
  const keep = (): unknown => policyOf(cluster.world.view, "data")?.policy.keep;
  const labels = { "skep.backup.data.keep": "3" };
  await cluster.create("app", {}, labels);
  await cluster.world.updateService("app", (spec) => ({ ...spec, Labels: {} }));
  expect(keep()).toBeUndefined();
  await cluster.create("files", {}, labels);
  for (const name of ["files", "app"]) await cluster.remove(name);
  expect(keep()).toEqual(["--keep-last=3"]);
  await cluster.remove("db");
  expect(keep()).toBeUndefined();
});

test("the records of volumes alone do not make a backup of the state need a key", async () => {
  const { world } = await withDatabase();
  expect(world.view.records()).toHaveLength(1);
  expect(backupNeedsKey(world.view, RECORDS_FORMAT)).toBe(false);
  await world.change({ kind: "create-secret", secret: sampleSecret("password") });
  expect(backupNeedsKey(world.view, RECORDS_FORMAT)).toBe(true);
});

test("volumes that no service has used are listed, but not stored", async () => {
  const cluster = await VolumeWorld.start({
    build: { id: "a" },
    "build.scratch-space": { id: "b" },
  });
  expect(await cluster.records()).toEqual([
    "build [] n1 current",
    "build.scratch-space [] n1 current",
  ]);
  expect(cluster.world.view.records()).toEqual([]);
});
