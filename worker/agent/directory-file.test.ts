import { mkdir, realpath, symlink } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import type { ClusterId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ProjectFolder } from "../../test/project-folder.js";
import { directoryFile, type DirectoryStorage } from "./directory-file.js";

const NEVER = new AbortController().signal;

function open(folder: string, clusterId = "first"): DirectoryStorage {
  return directoryFile(join(folder, "directories.json"), clusterId as ClusterId, silentLogger);
}

test("the uses outlast the process, and mean nothing in another cluster", async () => {
  using folder = new ProjectFolder({ "compose.yaml": "" });
  const uses = [{ Slot: "web.1", Path: "/srv", UsedAt: "2026-01-01T00:00:00Z", Epoch: 0 }];
  await open(folder.path).save(uses, NEVER);
  expect(await open(folder.path).load()).toEqual(uses);
  expect(await open(folder.path, "second").load()).toEqual([]);
});

test("a link is resolved, and a missing path is not", async () => {
  using folder = new ProjectFolder({ "compose.yaml": "" });
  const target = join(await realpath(folder.path), "on disk");
  await mkdir(target);
  await symlink(target, join(folder.path, "link"));
  const { resolve } = open(folder.path);
  expect(await resolve(join(folder.path, "link"), NEVER)).toBe(target);
  expect(await resolve(join(folder.path, "missing"), NEVER)).toBeUndefined();
});
