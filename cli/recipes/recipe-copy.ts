/** A copy of the recipe, as `skep add postgres` wrote it into projects up to 0.5.0. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { shellWord } from "../../shared/core/shell-word.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { conflictLine, UNRESOLVED_CONFLICT } from "../stacks/core/conflict-markers.js";
import type { FileChoice } from "../stacks/find-files.js";
import { recipePath } from "../stacks/postgres/recipe-folder.js";
import { shownPath, STDIN } from "../stacks/project-files.js";
import { readForSearch, readIfExists } from "./project-text.js";
import { parseRecord, type RecipeRecord, RECORD_NAME } from "./recipe-record.js";

/** @returns the folders of those Compose files that belong to a copy */
export function copiesAmong(composePaths: readonly string[]): string[] {
  const folders = new Set(composePaths.map((path) => dirname(path)));
  return [...folders].filter(
    (folder) =>
      existsSync(join(folder, RECORD_NAME)) ||
      // Release 0.4.0 wrote no record.
      readForSearch(join(folder, "patroni.yaml")).includes("db-fence"),
  );
}

/**
 * The recipe as Skep wrote it into this folder.
 * @throws InvalidArgumentError if the record is damaged
 */
export function recordOf(folder: string): RecipeRecord {
  const path = join(folder, RECORD_NAME);
  const text = readIfExists(path);
  if (text === undefined) return firstRecord();
  const record = parseRecord(text, shownPath(path));
  // `git restore .` after an update brings the files of 0.4.0 back, but leaves the untracked record.
  const isRestored = readForSearch(join(folder, "Dockerfile")).includes("COPY bin/");
  return isRestored && record.unfinished === undefined ? firstRecord() : record;
}

export function firstRecord(): RecipeRecord {
  const path = recipePath("postgres-first-release.yaml");
  return parseRecord(readFileSync(path, "utf8"), path);
}

/** @throws FailedPreconditionError if a merge of Skep 0.5.0 has left work */
export function checkMerged(folder: string, record: RecipeRecord): void {
  if (record.unfinished !== undefined)
    throw new FailedPreconditionError(
      `the update of ${shownPath(folder)} was interrupted: restore that directory from your version control, or complete the update with Skep ${record.skep}`,
    );
  const places: string[] = [];
  for (const name of new Set([...Object.keys(record.files), ...(record.conflicts ?? [])])) {
    const path = join(folder, name);
    const line = conflictLine(readForSearch(path));
    if (line !== undefined) places.push(`${shownPath(path)}:${line}`);
  }
  if (places.length > 0)
    throw new FailedPreconditionError(`${places.join(", ")}: ${UNRESOLVED_CONFLICT}`);
}

/** Builds the command that converts a copy, with the flags by which the user has chosen the project. */
export function updateCommand(choice: FileChoice): string {
  return withFiles("add postgres --update", choice);
}

/** An advised command must read the same files as the command that advises it. */
export function withFiles(
  command: string,
  { envFiles = [], files = [], folder }: FileChoice,
): string {
  const flags = [
    ...files.filter((file) => file !== STDIN).map((file) => `-c ${shellWord(file)}`),
    ...envFiles.map((file) => `--env-file ${shellWord(file)}`),
    ...(folder === undefined ? [] : [`--project-directory ${shellWord(folder)}`]),
  ];
  return ["skep", command, ...flags].join(" ");
}
