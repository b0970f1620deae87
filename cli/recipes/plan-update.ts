/** Decides which files an update of a recipe moves and edits. It writes nothing. */
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CopyFiles } from "./copy-files.js";
import { mergeText } from "./merge-text.js";
import type { FileEdit, FileMove, RecipeFiles, UpdateSteps } from "./recipe-record.js";
import { mostSimilar, renamedByRecipe, renamedFolders } from "./renames.js";

export interface UpdatePlan extends UpdateSteps {
  /** The edited files in which both the user and the recipe have changes. */
  readonly merged: readonly string[];
  /** The files that the copy lacked, and gets back because the recipe has changed or moved them. */
  readonly restored: readonly string[];
  /** The files that the copy lacks, and that stay away because the recipe has not touched them. */
  readonly missing: readonly string[];
}

/** One file in the base, in the copy and in the new recipe. */
interface MatchedFile {
  /** The file's path after the update. */
  readonly path: string;
  /** The file's present path in the copy, or undefined if the copy lacks it. */
  readonly found: string | undefined;
  readonly base?: string | undefined;
  readonly recipe?: string | undefined;
  readonly isMovedByRecipe?: boolean;
}

/**
 * @throws FailedPreconditionError if a file would be lost, InvalidArgumentError if a file is not
 * text
 */
export function planUpdate(base: RecipeFiles, next: RecipeFiles, copy: CopyFiles): UpdatePlan {
  checkFolders([...Object.keys(base), ...Object.keys(next)], copy);
  const moves: FileMove[] = [];
  const edits: FileEdit[] = [];
  const merged: string[] = [];
  const restored: string[] = [];
  const missing: string[] = [];
  for (const file of matchFiles(base, next, copy)) {
    const { found, path, recipe } = file;
    if (found === undefined) {
      if (recipe === undefined) continue;
      if (recipe === file.base && file.isMovedByRecipe !== true) {
        missing.push(path);
        continue;
      }
      edits.push({ path, after: recipe });
      if (file.base !== undefined) restored.push(path);
      continue;
    }
    if (found !== path) {
      checkVacant({ from: found, to: path }, recipe, copy);
      moves.push({ from: found, to: path });
    }
    if (recipe === file.base) continue;
    const before = copy.read(found);
    const after = mergeText({ base: file.base, yours: before, recipe });
    if (after === before) continue;
    edits.push({
      path,
      ...(before !== undefined && { before }),
      ...(after !== undefined && { after }),
    });
    if (before !== file.base) merged.push(path);
  }
  return { moves, edits, merged, restored, missing };
}

function matchFiles(base: RecipeFiles, next: RecipeFiles, copy: CopyFiles): MatchedFile[] {
  const renames = renamedByRecipe(base, next);
  const ownPaths = new Set([...copy.paths].filter((path) => !(path in base) && !(path in next)));
  const files = new Map<string, MatchedFile>();

  for (const [formerPath, text] of Object.entries(base)) {
    const recipePath = renames.get(formerPath) ?? formerPath;
    const found =
      [formerPath, recipePath].find((path) => copy.paths.has(path)) ??
      mostSimilar(text, ownPaths, (path) => copy.readForSearch(path));
    if (found !== undefined) ownPaths.delete(found);
    // The user's name for a file stays, unless the recipe's other files now expect a new one.
    const isMovedByRecipe = recipePath !== formerPath;
    const path = isMovedByRecipe ? recipePath : (found ?? recipePath);
    files.set(path, { path, found, base: text, recipe: next[recipePath], isMovedByRecipe });
  }

  const renamedPaths = new Set(renames.values());
  for (const [path, recipe] of Object.entries(next))
    if (!(path in base) && !renamedPaths.has(path))
      files.set(path, { path, found: copy.paths.has(path) ? path : undefined, recipe });

  // The user's own files follow their folder, which the Dockerfile copies as a whole.
  for (const [former, renamed] of renamedFolders(renames, next)) {
    for (const found of [...ownPaths].filter((path) => path.startsWith(former))) {
      const path = renamed + found.slice(former.length);
      const taken = files.get(path);
      if (taken?.base !== undefined) throw collision({ from: found, to: path }, copy);
      files.set(path, { ...taken, path, found });
    }
  }
  return [...files.values()];
}

/** A move may replace only a file whose content is not lost by that. */
function checkVacant(move: FileMove, recipe: string | undefined, copy: CopyFiles): void {
  if (!copy.paths.has(move.to) || copy.areEqual(move.from, move.to)) return;
  if (copy.readForSearch(move.to) !== recipe) throw collision(move, copy);
}

function collision({ from, to }: FileMove, copy: CopyFiles): FailedPreconditionError {
  return new FailedPreconditionError(
    `the update would move ${copy.shown(from)} to ${copy.shown(to)}, which is another file: remove or rename one of them. Nothing has changed`,
  );
}

/** The files behind a link may belong to other projects too. */
function checkFolders(recipePaths: readonly string[], copy: CopyFiles): void {
  for (const path of copy.paths)
    if (recipePaths.some((recipePath) => recipePath.startsWith(`${path}/`)))
      throw new FailedPreconditionError(
        `${copy.shown(path)} is a file or a link, where the recipe has a directory: rename it, or replace it with a directory. Nothing has changed`,
      );
}
