import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { type DataLock, lockDataDir } from "./data-lock.js";

let folder: string;
const held: DataLock[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-lock-"));
});

afterEach(async () => {
  for (const lock of held.splice(0)) lock.release();
  await rm(folder, { recursive: true, force: true });
});

async function lock(): Promise<DataLock> {
  const taken = await lockDataDir(folder);
  held.push(taken);
  return taken;
}

const REFUSAL = `another skepd (process ${process.pid}) uses`;

test("a second lock fails and names the owner until the first is released", async () => {
  const first = await lock();
  await expect(lock()).rejects.toThrow(FailedPreconditionError);
  await expect(lock()).rejects.toThrow(REFUSAL);
  first.release();
  await lock();
});

test("of many concurrent attempts exactly one succeeds", async () => {
  const ends = await Promise.allSettled(Array.from({ length: 8 }, lock));
  expect(ends.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
});

test.each([
  ["of a dead process", "999999999 gone:1\n"],
  // In a container, every daemon may have the same pid.
  ["of an earlier process with our pid", `${process.pid} earlier:1\n`],
  ["with unknown content", "nonsense\n\n"],
  ["that is empty", ""],
])("a lock file %s is ignored", async (_what, text) => {
  await writeFile(join(folder, "skepd.pid"), text);
  await lock();
  await expect(lock()).rejects.toThrow(REFUSAL);
});

test("without flock(1) the content of the file decides", async () => {
  vi.stubEnv("PATH", "/nowhere");
  try {
    await writeFile(join(folder, "skepd.pid"), "999999999 gone:1\n");
    await lock();
    await expect(lock()).rejects.toThrow(REFUSAL);
  } finally {
    vi.unstubAllEnvs();
  }
});

test("a missing folder is created", async () => {
  held.push(await lockDataDir(join(folder, "new", "data")));
  await expect(lockDataDir(join(folder, "new", "data"))).rejects.toThrow(REFUSAL);
});
