/** Checks a project's copies of the recipe before a deployment, and says if they lack fixes. */
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { type CommandContext, printLine } from "../context.js";
import { chosenFiles, type FileFlags } from "../stacks/file-flags.js";
import { POSTGRES_CHANGES } from "../stacks/postgres/changes.js";
import { shownPath } from "../stacks/project-files.js";
import { checkMerged, copiesAmong, recordOf, updateCommand } from "./recipe-copy.js";
import type { RecipeRecord } from "./recipe-record.js";

/** @throws FailedPreconditionError */
export function checkRecipes(
  { env, stderr }: Pick<CommandContext, "env" | "stderr">,
  composePaths: readonly string[],
  flags: FileFlags,
): void {
  for (const folder of copiesAmong(composePaths))
    printLine(stderr, checkCopy(folder, updateCommand(chosenFiles(flags, env))));
}

/** @returns a notice for the user */
function checkCopy(folder: string, command: string): string {
  let record: RecipeRecord;
  try {
    record = recordOf(folder);
  } catch (error) {
    // A damaged record is only a notice, because the deployment does not need the record.
    if (error instanceof InvalidArgumentError) return error.message;
    throw error;
  }
  checkMerged(folder, record);
  const { length } = POSTGRES_CHANGES.filter(
    ({ id, kind }) => kind === "fix" && !record.changes.includes(id),
  );
  const fixes = length === 1 ? "a fix" : `${length} fixes`;
  return `The copy of the recipe in ${shownPath(folder)} lacks ${fixes}. \`${command}\` replaces it with a few lines, and keeps your settings.`;
}
