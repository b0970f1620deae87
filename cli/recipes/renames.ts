/** Finds the files and folders that have other names than in the base, from their names and contents. */
import { posix } from "node:path";

import { linesOf } from "./merge-text.js";
import type { RecipeFiles } from "./recipe-record.js";

/** A file counts as renamed if it shares this part of its lines. Git also asks for half. */
const SIMILARITY_MIN = 0.5;

/** @returns the new paths by the former paths */
export function renamedByRecipe(base: RecipeFiles, next: RecipeFiles): Map<string, string> {
  const added = new Set(Object.keys(next).filter((path) => !(path in base)));
  const renames = new Map<string, string>();
  for (const [path, text] of Object.entries(base)) {
    if (path in next) continue;
    const withSameName = [...added].find((other) => posix.basename(other) === posix.basename(path));
    const renamed = withSameName ?? mostSimilar(text, added, (other) => next[other] ?? "");
    if (renamed === undefined) continue;
    renames.set(path, renamed);
    added.delete(renamed);
  }
  return renames;
}

/** @returns the new names of the folders that the recipe no longer has, each with a final `/` */
export function renamedFolders(
  renames: ReadonlyMap<string, string>,
  next: RecipeFiles,
): Map<string, string> {
  const folders = new Map<string, string>();
  for (const [from, to] of renames) {
    if (!from.includes("/") || !to.includes("/")) continue;
    const former = `${posix.dirname(from)}/`;
    if (!Object.keys(next).some((path) => path.startsWith(former)))
      folders.set(former, `${posix.dirname(to)}/`);
  }
  return folders;
}

export function mostSimilar(
  text: string,
  candidates: Iterable<string>,
  read: (path: string) => string,
): string | undefined {
  const [best] = [...candidates]
    .map((path) => ({ path, share: similarity(text, read(path)) }))
    .filter(({ share }) => share >= SIMILARITY_MIN)
    .toSorted((a, b) => b.share - a.share);
  return best?.path;
}

function similarity(text: string, other: string): number {
  const lines = new Set(linesOf(text));
  const otherLines = new Set(linesOf(other));
  const common = [...lines].filter((line) => otherLines.has(line));
  return common.length / Math.max(lines.size, otherLines.size, 1);
}
