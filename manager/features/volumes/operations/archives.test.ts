/** Archives, and restores beside the live data, through the keeper. */
import { describe, expect, test } from "vitest";

import { FEATURES } from "../../../../node/features.js";
import { runAtOnce } from "../../../../shared/core/steps.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { Archive } from "../../../../shared/records/backups.js";
import { N1, type OperationWorld } from "../../../../test/backups/operation-world.js";
import { emptyDisks, promote, start } from "../../../../test/backups/replicated-world.js";
import { sampleService } from "../../../../test/samples/objects.js";
import { predictDrain } from "../../drain/core/predict-drain.js";
import { showBackups } from "../api/core/show-backups.js";
import { findRestoredCopy } from "../backups/core/restored-copy.js";
import { allHelpers } from "../backups/operation-helpers.js";
import { findArchiveProblems } from "../monitoring/core/archive-problems.js";

const KEY = "a@replicated";
const GROUP = { volumes: [KEY] };
const DUMPED = { replicated: "true", dump: "dump", load: "load", keep: "all" };
const ARCHIVED = { ...DUMPED, archive: "archive", archive_secret: "archive", verify: "@every 20m" };
const ENDED = { id: "first", fromMs: 1_000, toMs: 5_000, bytes: 1 };
const OPEN = { id: "second", fromMs: 9_000, bytes: 1 };
const ARCHIVE: Archive = { address: "s3:x/a", database: "1", spans: [ENDED, OPEN] };

async function withArchive(archive: Archive | undefined): Promise<OperationWorld> {
  const world = await start(ARCHIVED);
  world.ports.archive = archive;
  world.ports.startCopy = async ({ operationId }, key) => {
    const { revision, service } = sampleService({
      id: "copy",
      name: "app-restored",
      template: { RestartPolicy: { Condition: "none" } },
    });
    const Labels = { "skep.backup": key, "skep.volume-operation": operationId };
    const frame = { ...service.frame, Labels, Mode: { Replicated: { Replicas: 1 } } };
    await world.apply({ kind: "create-service", service: { ...service, frame }, revision });
    await new Promise<void>((resolve) => world.clock.after(1_000, resolve));
    return { serviceId: "copy" as ServiceId, note: "" };
  };
  await world.pass(70);
  world.ports.calls.length = 0;
  return world;
}

const statusOf = ({ clock, view }: OperationWorld) =>
  showBackups(view, clock.wallMs()).Volumes.find(({ Name }) => Name === KEY)!;
const problemsOf = ({ clock, view }: OperationWorld) =>
  findArchiveProblems({ view, nowMs: clock.wallMs(), absentManagers: new Map() }).map(
    ({ cause }) => cause,
  );
const work = ({ ports }: OperationWorld) =>
  ports.calls.filter((call) => /^(?:flush|restore|upload|overwrite)/.test(call));
const verifications = (world: OperationWorld) =>
  statusOf(world)
    .History.filter(({ Operation }) => Operation === "verify-archive")
    .map(({ Result }) => Result);

describe("an archive", () => {
  test("is read from the primary, and an unchanged report is no write", async () => {
    const world = await withArchive(ARCHIVE);
    expect(statusOf(world).Archive!.Spans.map(({ To }) => To !== undefined)).toEqual([true, false]);
    const { sequence } = world.view;
    await world.pass(120);
    expect(world.ports.calls).toEqual(["read archive on n2", "read archive on n2"]);
    expect(world.view.sequence).toBe(sequence);
    await promote(world, N1);
    await world.pass(1);
    expect(world.ports.calls.at(-1)).toBe("read archive on n1");
  });

  test("shows how far its open span has got, also once the primary gives no report", async () => {
    const world = await withArchive({ ...ARCHIVE, spans: [{ ...OPEN, reachedMs: 20_000 }] });
    world.ports.refuse("read archive", "no route to host");
    await world.pass(60);
    expect(statusOf(world).Archive!.Spans.map(({ Reached }) => Date.parse(Reached!))).toEqual([
      20_000,
    ]);
  });

  test("is a problem while it fails or gives no report, and keeps its spans", async () => {
    const world = await withArchive(ARCHIVE);
    expect(problemsOf(world)).toEqual([]);
    world.ports.archive = { ...ARCHIVE, problem: "no route to host" };
    await world.pass(60);
    expect(problemsOf(world)).toEqual([
      `The archive s3:x/a of volume ${KEY} fails: no route to host`,
    ]);
    expect(statusOf(world).Problems).toContain("the archive fails: no route to host");
    world.ports.refuse("read archive", "the command is missing");
    await world.pass(5);
    expect(problemsOf(world)).toEqual([expect.stringContaining("the command is missing")]);
    expect(statusOf(world).Archive!.Spans).toHaveLength(2);
    world.ports.archive = ARCHIVE;
    await world.pass(5);
    expect(problemsOf(world)).toEqual([]);
  });

  test("can be turned on where the policy has an archive command", async () => {
    const worlds = [await start(ARCHIVED), await start(DUMPED)];
    expect(worlds.map((world) => statusOf(world).CanArchive)).toEqual([true, undefined]);
  });

  test("is verified when a span begins, and then on the schedule", async () => {
    const world = await withArchive({ ...ARCHIVE, spans: [ENDED] });
    expect(verifications(world)).toEqual([]);
    world.ports.archive = ARCHIVE;
    await world.pass(600);
    expect(verifications(world)).toEqual(["completed"]);
    await world.pass(900);
    expect(verifications(world)).toEqual(["completed", "completed"]);
  });

  test("ends its own verification for a user's restore", async () => {
    const world = await withArchive(undefined);
    world.ports.archive = ARCHIVE;
    world.ports.hang("restore archive");
    await world.pass(70);
    expect(statusOf(world).Running!.Operation).toBe("verify-archive");
    expect(await world.run("restore-beside", GROUP)).toMatch(/^completed/);
  });

  test("that fails its verification twice is a problem, until one has passed", async () => {
    const world = await withArchive(undefined);
    world.ports.archive = ARCHIVE;
    world.ports.refuse("restore archive", "a segment is missing");
    await world.pass(70);
    expect([verifications(world), problemsOf(world)]).toEqual([["failed"], []]);
    world.ports.refuse("restore archive", "a segment is missing");
    await world.pass(400);
    expect(problemsOf(world)).toEqual([expect.stringContaining("a segment is missing")]);
    expect(await world.run("verify-archive", GROUP)).toMatch(/^completed/);
    expect(problemsOf(world)).toEqual([]);
  });

  test.each([
    ["the same database", "1", false],
    ["another database", "2", true],
  ])("with %s on new disks leaves the content in doubt: %s", async (_, database, isInDoubt) => {
    const world = await withArchive(ARCHIVE);
    await world.run("backup", GROUP);
    await world.pass(10);
    world.ports.archive = { ...ARCHIVE, database };
    await promote(world, N1);
    await world.pass(1);
    await emptyDisks(world, "n1", "n2");
    await world.pass(70);
    expect(statusOf(world).Problems.join().includes("may have started empty")).toBe(isInDoubt);
  });
});

describe("a restore beside the live data", () => {
  test.each([
    [3_000, ["restore archive first up to 3000"]],
    [9_000, ["flush archive on n2", "restore archive second up to 9000"]],
  ])("to %i leaves a copy that outlives the operation", async (untilMs, calls) => {
    const world = await withArchive(ARCHIVE);
    expect(await world.run("restore-beside", { ...GROUP, untilMs })).toMatch(
      /^completed: service app-restored has the archive up to 1970/,
    );
    expect(work(world)).toEqual(calls);
    expect(allHelpers(world.view)).toEqual([]);
    expect(statusOf(world).RestoredCopy).toMatchObject({
      ServiceName: "app-restored",
      IsRunning: true,
    });
    await expect(world.begin("restore-beside", GROUP)).rejects.toThrow(
      "skep service rm app-restored",
    );
  });

  test("refuses a time in a gap, and names the spans", async () => {
    const world = await withArchive(ARCHIVE);
    await expect(world.begin("restore-beside", { ...GROUP, untilMs: 7_000 })).rejects.toThrow(
      "from 1970-01-01T00:00:01Z to 1970-01-01T00:00:05Z, and from 1970-01-01T00:00:09Z to its last archived commit",
    );
  });

  test("of the end fails if the last commits cannot be archived, and one of an earlier time goes on", async () => {
    const world = await withArchive(ARCHIVE);
    world.ports.refuse("flush", "no route to host");
    expect(await world.run("restore-beside", GROUP)).toMatch(/^failed: .*no route to host/);
    world.ports.refuse("flush", "no route to host");
    expect(await world.run("restore-beside", { ...GROUP, untilMs: 9_000 })).toMatch(/^completed/);
  });

  test("goes on if its span closes meanwhile, so that the archive itself decides", async () => {
    const world = await withArchive(ARCHIVE);
    const { startCopy } = world.ports;
    world.ports.startCopy = async (...copy) => {
      world.ports.archive = { ...ARCHIVE, spans: [ENDED, { ...OPEN, toMs: 9_500 }] };
      await new Promise<void>((resolve) => world.clock.after(70_000, resolve));
      return await startCopy(...copy);
    };
    await world.begin("restore-beside", { ...GROUP, untilMs: 9_700 });
    await world.pass(80);
    expect(statusOf(world).Archive!.Spans.at(-1)!.To).toBeDefined();
    expect(statusOf(world).History[0]!.Message).toContain("app-restored has the archive up to");
  });

  test("is advised for a time that a restore in place would miss", async () => {
    const world = await withArchive(ARCHIVE);
    await world.run("backup", GROUP);
    await expect(world.begin("restore", { ...GROUP, untilMs: 9_500 })).rejects.toThrow(
      `skep backup restore --beside --at 1970-01-01T00:00:09.500Z ${KEY}`,
    );
  });

  test("leaves a copy that a drain announces and stops", async () => {
    const world = await withArchive(ARCHIVE);
    await world.run("restore-beside", GROUP);
    const { id: nodeId, spec } = world.view.node(findRestoredCopy(world.view, KEY)!.task!.nodeId!)!;
    const time = { nowMs: 0, atMs: world.clock.wallMs() };
    const plan = runAtOnce(predictDrain(world.view, { Nodes: [nodeId] }, time, FEATURES));
    expect(plan.Services.find(({ Name }) => Name === "app-restored")).toMatchObject({
      Tasks: [{ Outcome: "stops" }],
    });
    await world.apply({ kind: "update-node", nodeId, spec: { ...spec, Availability: "drain" } });
    await world.pass(30);
    expect(statusOf(world).RestoredCopy).toMatchObject({ IsRunning: false });
  });

  test("takes a dump without an archive", async () => {
    const world = await withArchive(undefined);
    await world.run("backup", GROUP);
    world.ports.live = "new";
    expect(await world.run("restore-beside", GROUP)).toContain("app-restored has backup 00000001");
    expect(world.ports.live).toBe("new");
  });

  test("replaces the live data only while its copy runs, and keeps what it replaces", async () => {
    const world = await withArchive(ARCHIVE);
    const replace = { ...GROUP, usesRestoredCopy: true };
    await expect(world.begin("restore", replace)).rejects.toThrow("has no restored copy");
    await world.run("restore-beside", GROUP);
    const { nodeId } = findRestoredCopy(world.view, KEY)!.task!;
    world.ports.live = "archived";
    world.ports.during("upload", () =>
      world.ports.during("list", () => (world.ports.live = "new")),
    );
    expect(await world.run("restore", replace)).toContain(
      "the former content is in backup 00000002",
    );
    expect(world.ports.stored.map(({ text }) => text)).toEqual(["new", "archived"]);
    expect(world.ports.live).toBe("archived");

    await world.setState(nodeId!, "down");
    await expect(world.begin("restore", replace)).rejects.toThrow("the restored copy has stopped");
  });
});
