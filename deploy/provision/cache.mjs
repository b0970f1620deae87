/** The folders that are made once on a machine and then kept, such as unpacked packages. */
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { withLock } from "./lock.mjs";

/**
 * @param {string} name
 * @returns {string} a folder that is complete if it exists
 */
export function cachedFolder(name) {
  return join(cacheFolder(), name);
}

/**
 * Makes the folder unless it exists, once for all processes that need it at the same time.
 * @param {string} name
 * @param {(scratch: string) => Promise<string>} make gets an empty folder, and returns the folder
 *   in it that is kept
 * @returns {Promise<string>} `cachedFolder`
 */
export async function provideCached(name, make) {
  const folder = cachedFolder(name);
  if (existsSync(folder)) return folder;
  mkdirSync(cacheFolder(), { recursive: true });
  await withLock(`${folder}.lock`, async () => {
    if (existsSync(folder)) return;
    const scratch = `${folder}.part`; // Removed first: an interrupted run may have left it.
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch);
    try {
      renameSync(await make(scratch), folder);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  });
  return folder;
}

/** @returns {string} */
function cacheFolder() {
  if (process.getuid?.() === 0) return "/var/cache/skep";
  return join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "skep");
}
