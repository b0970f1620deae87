/** Looks into the directories and files of this machine that tasks write to. */
import {
  closeSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  type Stats,
  statSync,
} from "node:fs";
import { join } from "node:path";

import { askProgram, type Caller } from "../../images/programs.js";
import { isPlaceholder } from "./file-kinds.js";

/** Each deployment looks again, so the look must stay cheap. */
const ENTRIES_MAX = 2_000;
/** Git also takes a file for binary if its beginning has a zero. */
const TEXT_PROBE_BYTES = 8_000;

export interface LocalEntry {
  /** Relative to the directory. */
  readonly path: string;
  readonly stats: Stats;
}

export interface LocalContent {
  /** Everything but directories and placeholders. */
  readonly entries: readonly LocalEntry[];
  /** False if the directory is too large, or a part cannot be read. */
  readonly isComplete: boolean;
  readonly hasPlaceholders: boolean;
  /** When an entry was last added or removed in the directories that were seen. */
  readonly foldersChangedAtMs: number;
}

/** @param isLeftOut gets absolute paths */
export function readContent(directory: string, isLeftOut: (path: string) => boolean): LocalContent {
  const entries: LocalEntry[] = [];
  const folders = [""];
  let isComplete = true;
  let hasPlaceholders = false;
  let foldersChangedAtMs = 0;
  for (const folder of folders) {
    try {
      foldersChangedAtMs = Math.max(foldersChangedAtMs, statSync(join(directory, folder)).mtimeMs);
      for (const name of readdirSync(join(directory, folder)).sort()) {
        if (entries.length + folders.length > ENTRIES_MAX)
          return { entries, isComplete: false, hasPlaceholders, foldersChangedAtMs };
        const path = join(folder, name);
        if (isLeftOut(join(directory, path))) continue;
        const stats = lstatSync(join(directory, path));
        if (stats.isDirectory()) folders.push(path);
        else if (isPlaceholder(path)) hasPlaceholders = true;
        else entries.push({ path, stats });
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      isComplete = false;
    }
  }
  return { entries, isComplete, hasPlaceholders, foldersChangedAtMs };
}

/** A file that cannot be read is no text. */
export function isText(path: string): boolean {
  const start = Buffer.alloc(TEXT_PROBE_BYTES);
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    return !start.subarray(0, readSync(file, start)).includes(0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return false;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** The paths are relative to the directory. @returns undefined without Git, or outside a repository */
export async function trackedFiles(
  caller: Caller,
  directory: string,
): Promise<string[] | undefined> {
  const output = await askProgram(caller, ["git", "-C", directory, "ls-files", "-z"]);
  return output?.split("\0").filter((path) => path !== "");
}
