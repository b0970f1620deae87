/** A project's copy of a recipe: where it is, which version it has, and whether an update has left work. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

import isGreater from "semver/functions/gt.js";

import { shellWord } from "../../shared/core/shell-word.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { conflictLine, UNRESOLVED_CONFLICT } from "../stacks/core/conflict-markers.js";
import type { FileChoice } from "../stacks/find-files.js";
import { shownPath, STDIN } from "../stacks/project-files.js";
import { readForSearch, readIfExists } from "./project-text.js";
import { parseRecord, type RecipeRecord, RECORD_NAME } from "./recipe-record.js";
import type { Recipe } from "./recipes.js";

type Version = Pick<RecipeRecord, "changes" | "skep">;

export function recordPathOf(folder: string): string {
  return join(folder, RECORD_NAME);
}

export function isCopy(folder: string, recipe: Recipe): boolean {
  return existsSync(recordPathOf(folder)) || recipe.isCopy(folder);
}

/** @returns the folders of those Compose files that belong to a copy */
export function copiesAmong(composePaths: readonly string[], recipe: Recipe): string[] {
  const folders = new Set(composePaths.map((path) => dirname(path)));
  return [...folders].filter((folder) => isCopy(folder, recipe));
}

/**
 * @returns undefined if the copy has no record that describes it
 * @throws InvalidArgumentError if the record is damaged
 */
export function recordOf(folder: string, recipe: Recipe): RecipeRecord | undefined {
  const path = recordPathOf(folder);
  const text = readIfExists(path);
  if (text === undefined) return undefined;
  const record = parseRecord(text, shownPath(path));
  return record.unfinished || !recipe.isOfFirstRelease(folder, path) ? record : undefined;
}

/** Builds between two releases have the same number, and differ in their changes. */
export function isNewer(version: Version, other: Version): boolean {
  if (isGreater(version.skep, other.skep)) return true;
  return version.changes.some((id) => !other.changes.includes(id));
}

/** @throws FailedPreconditionError with each file that has markers */
export function checkResolved(folder: string, { conflicts = [], files }: RecipeRecord): void {
  const places: string[] = [];
  for (const name of new Set([...Object.keys(files), ...conflicts])) {
    const path = join(folder, name);
    const line = conflictLine(readForSearch(path));
    if (line !== undefined) places.push(`${shownPath(path)}:${line}`);
  }
  if (places.length > 0)
    throw new FailedPreconditionError(`${places.join(", ")}: ${UNRESOLVED_CONFLICT}`);
}

/**
 * Builds the command that updates a recipe, with the flags by which the user has chosen the
 * project.
 */
export function updateCommand(
  { name }: Recipe,
  { envFiles = [], files = [], folder }: FileChoice,
): string {
  const flags = [
    ...files.filter((file) => file !== STDIN).map((file) => `-c ${shellWord(file)}`),
    ...envFiles.map((file) => `--env-file ${shellWord(file)}`),
    ...(folder === undefined ? [] : [`--project-directory ${shellWord(folder)}`]),
  ];
  return [`skep add ${name} --update`, ...flags].join(" ");
}
