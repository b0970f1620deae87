import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { VolumeList } from "./volume-list.js";

const NEVER = new AbortController().signal;
const ID: unknown = expect.stringMatching(/^\w{25}$/);

let engine: ScriptedEngine;
let volumes: object[];
let containers: object[];
let changes: number;
let list: VolumeList;

beforeEach(async () => {
  volumes = [{ Name: "data", Driver: "local", Labels: { "skep.slot": "db.1" }, Options: null }];
  containers = [];
  changes = 0;
  engine = await ScriptedEngine.listen((request, response) => {
    const isVolumes = request.url?.includes("/volumes") === true;
    const Volumes = volumes.map((one) => ({ Mountpoint: "/out/of/sight/_data", ...one }));
    reply(response, 200, isVolumes ? { Volumes } : containers);
  });
  const client = new EngineClient(() => engine.socketPath, systemClock);
  list = new VolumeList({ client, onChange: () => changes++, logger: silentLogger });
});
afterEach(() => engine.close());

test("reports local volumes with a name, and nothing that is elsewhere or unfinished", async () => {
  volumes.push(
    { Name: "by-hand", Driver: "local", Labels: null, Options: null },
    { Name: "share", Driver: "local", Options: { type: "nfs", device: ":/share" } },
    { Name: "remote", Driver: "rexray" },
    { Name: "a".repeat(64), Driver: "local" },
    { Name: "half", Driver: "local" },
    { Name: "back", Driver: "local", Labels: { "skep.restored": "2026-01-01T00:00:00Z" } },
  );
  containers = [{ Labels: { "skep.volume.unfinished": "half" } }];
  expect(list.reported).toBeUndefined();
  await list.refresh(NEVER);
  expect(list.reported).toEqual({
    Volumes: { "by-hand": "", data: "db.1", back: "" },
    VolumeDetails: {
      "by-hand": { ID, Labels: {}, Options: {} },
      data: { ID, Labels: { "skep.slot": "db.1" }, Options: {} },
      back: { ID, Labels: { "skep.restored": "2026-01-01T00:00:00Z" }, Options: {} },
    },
    RestoredVolumes: { back: "2026-01-01T00:00:00Z" },
  });
});

test("an engine without volumes reports none, which differs from not knowing them", async () => {
  volumes = [];
  await list.refresh(NEVER);
  expect(list.reported).toEqual({ Volumes: {}, VolumeDetails: {} });
  expect(changes).toBe(1);
});

test("changes are announced once, and the volumes of a new task at once", async () => {
  await list.refresh(NEVER);
  await list.refresh(NEVER);
  expect(changes).toBe(1);
  volumes.push({ Name: "logs", Driver: "local" });
  await list.include([], NEVER);
  expect(changes).toBe(1);
  await list.include(["data", "logs"], NEVER);
  expect(changes).toBe(2);
  expect(list.reported?.Volumes).toHaveProperty("logs");
});

test("a volume without an id has a fingerprint, which lasts as long as its directory", async () => {
  const root = mkdtempSync(join(tmpdir(), "skep-volumes-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const Mountpoint = join(root, "data", "_data");
  volumes = [{ Name: "data", Driver: "local", Mountpoint }];
  const id = () => list.refresh(NEVER).then(() => list.reported?.VolumeDetails?.["data"]?.ID);
  mkdirSync(Mountpoint, { recursive: true });
  const first = await id();
  writeFileSync(join(Mountpoint, "file"), "");
  expect(await id()).toBe(first);
  renameSync(join(root, "data"), join(root, "removed"));
  expect(await id()).toBeUndefined();
  mkdirSync(Mountpoint, { recursive: true });
  expect([undefined, first]).not.toContain(await id());
});

test("a copy has its former name until its rename has ended, also on the way back", async () => {
  volumes = [
    { Name: "a", Driver: "local", Labels: { "skep.copy": "c", "skep.renamed": "2:b" } },
    { Name: "b", Driver: "local", Labels: { "skep.copy": "c", "skep.renamed": "1:a" } },
  ];
  await list.refresh(NEVER);
  expect(list.reported?.Volumes).toEqual({ b: "" });
  volumes[1] = { Name: "b", Driver: "local", Labels: { "skep.copy": "d", "skep.renamed": "1:a" } };
  await list.refresh(NEVER);
  expect(list.reported?.VolumeDetails).toMatchObject({ a: { ID: "c" }, b: { ID: "d" } });
});

test("of too many volumes those of tasks are reported", async () => {
  volumes.unshift(
    ...Array.from({ length: 2_000 }, (_, i) => ({ Name: `by-hand-${i}`, Driver: "local" })),
  );
  await list.refresh(NEVER);
  expect(Object.keys(list.reported?.Volumes ?? {})).toHaveLength(1_000);
  expect(list.reported?.Volumes).toHaveProperty("data", "db.1");
});

test.each([
  [5, 350_000],
  [500, 4_000],
])(
  "%i volumes with labels of %i bytes leave a report that managers can store",
  async (length, bytes) => {
    const Labels = { "skep.slot": "web.1", note: "x".repeat(bytes) };
    volumes.push(...Array.from({ length }, (_, i) => ({ Name: `a${i}`, Driver: "local", Labels })));
    await list.refresh(NEVER);
    expect(JSON.stringify(list.reported).length).toBeLessThan(2 ** 19);
    expect(Object.keys(list.reported?.VolumeDetails ?? {})).toHaveLength(length + 1);
    expect(list.reported?.VolumeDetails?.["data"]?.Labels).toEqual({ "skep.slot": "db.1" });
  },
);
