import { createHash } from "node:crypto";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { StoredAssignments, StoredStatus } from "./agent-storage.js";
import { TaskDb } from "./task-db.js";

const ASSIGNMENTS: StoredAssignments = {
  fence: { epoch: 1, term: 2, sequence: 3 },
  managers: ["10.0.0.1:2377"],
  tasks: [],
  templates: [],
};

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-db-"));
});

afterEach(() => rm(folder, { recursive: true }));

function openDb(): TaskDb {
  return new TaskDb({ folder, clock: new ManualClock(), logger: silentLogger });
}

function status(id: string): StoredStatus {
  const running = { state: "running", atMs: 1, message: "started" } as const;
  return { taskId: id as TaskId, status: running, delivery: "pending" };
}

test("a new one is empty", async () => {
  expect(await openDb().read()).toMatchObject({
    memory: "none",
    statuses: [],
    assignments: { fence: { epoch: 0, term: 0, sequence: 0 }, managers: [] },
  });
});

test("saved state is read by the next one", async () => {
  const db = openDb();
  await db.read();
  await db.saveAssignments(ASSIGNMENTS);
  for (let i = 0; i < 20; i++) db.saveStatuses(() => [status(`t${i}`)]);
  await db.flush();
  const remembered = await openDb().read();
  expect(remembered).toEqual({
    memory: "kept",
    assignments: ASSIGNMENTS,
    statuses: [status("t19")],
  });
});

describe("a damaged file", () => {
  test.each<[string, (bytes: Buffer) => Buffer]>([
    ["truncated", (bytes) => bytes.subarray(0, -20)],
    ["empty", () => Buffer.alloc(0)],
    ["altered in one bit", (bytes) => flipped(bytes, bytes.length - 10)],
    ["altered in its header", (bytes) => flipped(bytes, 5)],
  ])("that is %s is renamed, and the fence does not decrease", async (_how, damage) => {
    const db = openDb();
    await db.read();
    await db.saveAssignments(ASSIGNMENTS);
    db.saveStatuses(() => [status("t")]);
    await db.flush();
    const path = join(folder, "assignments.json");
    await writeFile(path, damage(await readFile(path)));
    expect(await openDb().read()).toMatchObject({
      memory: "none",
      assignments: { fence: ASSIGNMENTS.fence, tasks: [], managers: [] },
      statuses: [status("t")],
    });
    const names = await readdir(folder);
    expect(names.filter((name) => name.includes("damaged"))).toHaveLength(1);
  });
});

describe("the format", () => {
  test("of release 0.1.0 is read", async () => {
    // As written by commit b8e4330.
    const assignments = `{"fence":{"epoch":1,"term":2,"sequence":57},"managers":["127.0.0.1:45133"],"tasks":[{"id":"jd0dtu3bgg340c2uirc32nbhg","version":30,"createdAtMs":1797610115489,"updatedAtMs":1797610120126,"serviceId":"eoo7wg82fx03spxtunaz5eld6","revision":1,"slot":2,"nodeId":"o92jph7b06rphdlwwwxn9xeft","desired":"shutdown","status":{"state":"running","atMs":1797610117374,"message":"started"}}],"templates":[]}`;
    const statuses = `{"fence":{"epoch":1,"term":2,"sequence":50},"statuses":[{"taskId":"jd0dtu3bgg340c2uirc32nbhg","status":{"state":"shutdown","message":"shutdown","atMs":1797610121379},"delivery":"stored"}]}`;
    await writeFormat("assignments.json", 1, assignments);
    await writeFormat("statuses.json", 1, statuses);
    expect(await openDb().read()).toEqual({
      memory: "kept",
      assignments: JSON.parse(assignments) as unknown,
      statuses: (JSON.parse(statuses) as { statuses: unknown }).statuses,
    });
  });

  test.each(["assignments.json", "statuses.json"])(
    "of a later release keeps its fence, also after another start: %s",
    async (name) => {
      await writeFormat(name, 2, JSON.stringify({ fence: ASSIGNMENTS.fence, tasks: { of: 2 } }));
      for (let start = 0; start < 2; start++)
        expect(await openDb().read()).toEqual({
          memory: "none",
          assignments: { ...ASSIGNMENTS, managers: [] },
          statuses: [],
        });
    },
  );

  test("of a later release without a readable fence is refused", async () => {
    await writeFormat("assignments.json", 3, '{"fence":"1.2.3"}');
    await expect(openDb().read()).rejects.toThrow(
      /assignments.json has format 3 of a later release; this one reads formats up to 1/,
    );
  });
});

test("a write interrupted by a crash leaves the old file", async () => {
  const db = openDb();
  await db.read();
  await db.saveAssignments(ASSIGNMENTS);
  await writeFile(join(folder, "assignments.json.new"), '{"format":1,"sha');
  expect((await openDb().read()).assignments).toEqual(ASSIGNMENTS);
});

test("a node that left has no stored state", async () => {
  const db = openDb();
  await db.read();
  await db.saveAssignments(ASSIGNMENTS);
  db.saveStatuses(() => [status("t")]);
  await db.clear();
  expect(await openDb().read()).toMatchObject({ memory: "none", statuses: [] });
});

async function writeFormat(name: string, format: number, body: string): Promise<void> {
  const sha256 = createHash("sha256").update(body).digest("hex");
  await writeFile(join(folder, name), `${JSON.stringify({ format, sha256 })}\n${body}\n`);
}

function flipped(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ 1, at);
  return copy;
}
