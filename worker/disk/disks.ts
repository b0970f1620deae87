/** Finds and measures the file systems that hold a host's folders. */
import { readFile, realpath, stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";

import type { DiskUsage } from "../../shared/docker-api/cluster-usage.js";
import { usageOf } from "./core/disk-space.js";
import { volumeMounts } from "./core/volume-mounts.js";

export interface Disk {
  /** The first of the given folders that is on this file system. */
  readonly folder: string;
  readonly mountPoint: string;
  readonly device: number;
}

/** A folder that this process cannot see is left out: the engine may have its own mount namespace. */
export interface Disks {
  /** Lists each file system once, including those that are mounted as volumes within `folders`. */
  find(folders: readonly string[]): Promise<readonly Disk[]>;
  measure(folder: string): Promise<DiskUsage | undefined>;
  /** Whether the folder is still on this file system. After an unmount, it is on the one below. */
  isMounted(disk: Disk): Promise<boolean>;
}

export const hostDisks: Disks = {
  async find(folders) {
    const mounts = await readFile("/proc/self/mounts", "utf8").catch(() => "");
    const byDevice = new Map<number, Disk>();
    for (const folder of [...folders, ...volumeMounts(mounts, folders)]) {
      const device = await deviceOf(folder);
      if (device === undefined || byDevice.has(device)) continue;
      byDevice.set(device, { folder, device, mountPoint: await mountPointOf(folder, device) });
    }
    return [...byDevice.values()];
  },

  async measure(folder) {
    const counts = await statfs(folder).catch(() => undefined);
    return counts && usageOf(folder, counts);
  },

  async isMounted({ device, folder }) {
    return (await deviceOf(folder)) === device;
  },
};

async function deviceOf(path: string): Promise<number | undefined> {
  const stats = await stat(path).catch(() => undefined);
  return stats?.dev;
}

/**
 * Walks up the folders of the device, because the table of mounts would also name the bind mounts
 * of the daemon's sandbox.
 */
async function mountPointOf(folder: string, device: number): Promise<string> {
  let path = await realpath(folder).catch(() => folder);
  while (path !== dirname(path) && (await deviceOf(dirname(path))) === device) path = dirname(path);
  return path;
}
