/**
 * Atomic replacement of small files: after a crash a file has either its old or its new content.
 * For files that are written as a whole and rarely; the Raft log and its snapshots have their own
 * writers (`manager/raft/`).
 */
import { constants } from "node:fs";
import { mkdir, open, readFile, readlink, rename, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";

import type { Logger } from "./ports/logger.js";

/** Accessible to the daemon's user only: some of the files contain secrets. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;

/**
 * Replaces the file at `path`, creating its folder if necessary.
 * @param safety `durable`: synced to disk, including the directory entry, before this returns.
 *   `soon`: survives a crash of this process, but a power failure may leave an empty or incomplete
 *   file: read it with `readReplaceableJson`.
 */
export async function replaceFile(
  path: string,
  content: string | readonly Uint8Array[],
  safety: "durable" | "soon",
): Promise<void> {
  const folder = dirname(path);
  const temporary = `${path}.new`;
  let created: string | undefined;
  // The file is created exclusively, because a file that a crash left behind would keep its mode.
  const file = await open(temporary, "wx", FILE_MODE).catch(async () => {
    created = await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
    await rm(temporary, { force: true });
    return await open(temporary, "w", FILE_MODE);
  });
  try {
    await writeFile(file, content);
    if (safety === "durable") await file.sync();
  } finally {
    await file.close();
  }
  await rename(temporary, path);
  if (safety === "soon") return;
  await syncFolder(folder);
  await syncCreatedFolders(created, folder);
}

/**
 * Replaces the symlink at `path` without syncing it, creating its folder if necessary.
 * A link that already has this target is not written again, because the disk may be full.
 */
export async function replaceLink(path: string, target: string): Promise<void> {
  const current = await readlink(path).catch(() => undefined); // does not exist yet
  if (current === target) return;
  const temporary = `${path}.new`;
  await makePrivateFolder(dirname(path));
  await rm(temporary, { force: true });
  await symlink(target, temporary);
  await rename(temporary, path);
}

/**
 * Makes new folders durable, including the entry of the first one in its parent.
 * @param first the result of a recursive `mkdir`: undefined if all folders existed.
 */
export async function syncCreatedFolders(first: string | undefined, last: string): Promise<void> {
  if (first === undefined) return;
  for (let folder = resolve(last); folder.length >= resolve(first).length;) {
    folder = dirname(folder);
    await syncFolder(folder);
  }
}

/**
 * Creates the folder and its parents, accessible to this user only; an existing folder is left
 * unchanged.
 */
export async function makePrivateFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
}

/** Makes renames and removals in the folder durable. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** @returns undefined if the file does not exist */
export async function readFileIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

/**
 * Reads a JSON file whose content can be obtained again, such as a copy of the managers' state. One
 * that does not parse counts as missing, with a warning: a power failure may have left it empty.
 */
export async function readReplaceableJson<T>(
  path: string,
  logger: Logger | undefined,
): Promise<T | undefined> {
  const text = await readFileIfExists(path);
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text) as T;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    logger?.warn({ path, reason }, "ignoring an incomplete file; its content is obtained again");
    return undefined;
  }
}
