/** The folders that the agent shares with tasks of the cluster's own services. They outlive `skepd`. */
import { lstat, readdir } from "node:fs/promises";
import { join } from "node:path";

import type { TaskId } from "../../shared/model/ids.js";

/**
 * This file system is in memory. All files in these folders belong to root, so logind does not
 * remove them.
 */
const ROOT = "/dev/shm";

export function taskFolder(prefix: string, taskId: TaskId): string {
  return join(ROOT, `${prefix}${taskId}`);
}

/** The folder of another user does not count: it must never get keys, or be believed. */
export async function tasksWithFolder(prefix: string): Promise<TaskId[]> {
  const names = (await readdir(ROOT).catch((): string[] => [])).filter((name) =>
    name.startsWith(prefix),
  );
  const own = await Promise.all(names.map((name) => isOwnFolder(join(ROOT, name))));
  return names.filter((_, at) => own[at]).map((name) => name.slice(prefix.length) as TaskId);
}

async function isOwnFolder(path: string): Promise<boolean> {
  const stats = await lstat(path).catch(() => undefined);
  return stats?.isDirectory() === true && stats.uid === process.geteuid?.();
}
