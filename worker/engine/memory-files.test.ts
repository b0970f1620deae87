import { existsSync } from "node:fs";
import { lstat, mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClusterId, NodeId, TaskId } from "../../shared/model/ids.js";
import { describeIf } from "../../test/setup/requirements.js";
import { type MemoryFile, MemoryFiles } from "./memory-files.js";

const IDENTITY = { clusterId: "c" as ClusterId, nodeId: "n" as NodeId, hostname: "host-a" };
const TASK = "t1" as TaskId;
const FILE: MemoryFile = {
  path: "a/b",
  label: 'secret "b"',
  ...{ uid: 0, gid: 0, mode: 0o444 },
  data: Buffer.from("hunter2"),
};
const NO_MEMORY = existsSync("/dev/shm") ? undefined : "this machine has no /dev/shm";

describeIf("files in memory", NO_MEMORY, () => {
  let root: string;
  let roots: { own: string; shared: string };
  let files: MemoryFiles;

  beforeEach(async () => {
    root = await mkdtemp("/dev/shm/skep-test-");
    roots = { own: join(root, "own"), shared: root };
    files = new MemoryFiles(IDENTITY, { engine: "docker", roots });
  });

  afterEach(() => rm(root, { recursive: true, force: true }));

  test("belong to a task, and are gone once it is removed", async () => {
    const folder = await files.write(TASK, [FILE]);
    expect(await readFile(join(folder, "a/b"), "utf8")).toBe("hunter2");
    expect((await lstat(folder)).mode & 0o777).toBe(0o700);
    expect(await files.tasks()).toEqual([TASK]);
    const other = new MemoryFiles(
      { ...IDENTITY, nodeId: "n2" as NodeId },
      { engine: "docker", roots },
    );
    expect(await other.tasks()).toEqual([]);

    await files.remove(TASK);
    expect(await files.tasks()).toEqual([]);
    expect(existsSync(folder)).toBe(false);
  });

  test("go to Skep's own file system, while those of an earlier release stay in place", async () => {
    const earlier = await files.write(TASK, [FILE]);
    await mkdir(roots.own);
    const upgraded = new MemoryFiles(IDENTITY, { engine: "docker", roots });
    expect(dirname(await upgraded.write("t2" as TaskId, [FILE]))).toBe(roots.own);
    expect(await upgraded.tasks()).toEqual(["t2", TASK]);
    expect(await upgraded.write(TASK, [FILE])).toBe(earlier);

    await rm(earlier, { recursive: true }); // as by a reboot
    await upgraded.empty(TASK, [join(earlier, FILE.path)]);
    expect(await readFile(join(earlier, FILE.path), "utf8")).toBe("");
    await upgraded.remove(TASK);
    expect(await upgraded.tasks()).toEqual(["t2"]);
  });

  test("are replaced as a whole", async () => {
    await files.write(TASK, [FILE]);
    const { gid, uid } = userInfo();
    const folder = await files.write(TASK, [{ ...FILE, path: "c", mode: 0o400, uid, gid }]);
    expect(existsSync(join(folder, "a"))).toBe(false);
    expect((await lstat(join(folder, "c"))).mode & 0o777).toBe(0o400);
  });

  test("have the owner that was asked for", async (context) => {
    context.skip(process.geteuid?.() !== 0, "only root may give files away");
    const folder = await files.write(TASK, [{ ...FILE, uid: 33, gid: 7 }], { uid: 5, gid: 6 });
    expect(await lstat(join(folder, "a/b"))).toMatchObject({ uid: 33, gid: 7 });
    expect(await lstat(folder)).toMatchObject({ uid: 5, gid: 6 });
  });

  test("leave nothing behind when one of them cannot be written", async () => {
    const written = files.write(TASK, [FILE, FILE]);
    await expect(written).rejects.toThrow(/cannot store its secrets and configs in memory: EEXIST/);
    expect(await files.tasks()).toEqual([]);
  });

  test("are refused where a disk would keep them", async () => {
    const onDisk = new MemoryFiles(IDENTITY, {
      engine: "docker",
      roots: { ...roots, shared: "/proc" },
    });
    await expect(onDisk.write(TASK, [FILE])).rejects.toThrow("/proc is not a tmpfs");
  });
});
