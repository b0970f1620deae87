/** Looks at the files of a volume on this host. */
import { lstat, opendir } from "node:fs/promises";
import { join } from "node:path";

import type { VolumeContent } from "../core/anonymous-volumes.js";
import type { EngineVolume } from "./volume-ids.js";

/** The look is repeated with each list of the containers, so it must stay cheap. */
const ENTRIES_MAX = 1_000;

/** @returns undefined if the volume has too many files, and wherever this daemon cannot see the content */
export async function readContent({
  Driver,
  Mountpoint,
  Options,
}: EngineVolume): Promise<VolumeContent | undefined> {
  if (Driver !== "local" || Object.keys(Options ?? {}).length > 0) return undefined;
  const paths = [Mountpoint];
  let changedAtMs = 0;
  try {
    for (const path of paths) {
      // A program can set the time of a modification, but not this one.
      const stats = await lstat(path);
      changedAtMs = Math.max(changedAtMs, stats.ctimeMs);
      if (!stats.isDirectory()) continue;
      for await (const { name } of await opendir(path)) {
        if (paths.length > ENTRIES_MAX) return undefined;
        paths.push(join(path, name));
      }
    }
  } catch {
    return undefined;
  }
  return { isEmpty: paths.length === 1, changedAtMs };
}
