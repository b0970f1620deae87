/**
 * Checks the recipes of a project before a deployment. It refuses a recipe whose update is not
 * complete, and says if a recipe lacks fixes.
 */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../shared/errors/cluster-error.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { type CommandContext, printLine } from "../context.js";
import { chosenFiles, type FileFlags } from "../stacks/file-flags.js";
import { shownPath } from "../stacks/project-files.js";
import type { RecipeChange } from "./postgres-changes.js";
import {
  checkResolved,
  copiesAmong,
  isNewer,
  recordOf,
  recordPathOf,
  updateCommand,
} from "./recipe-copy.js";
import type { RecipeRecord } from "./recipe-record.js";
import { type Recipe, RECIPES } from "./recipes.js";

/** @throws FailedPreconditionError */
export function checkRecipes(
  { env, stderr }: Pick<CommandContext, "env" | "stderr">,
  composePaths: readonly string[],
  flags: FileFlags,
): void {
  for (const recipe of RECIPES) {
    const command = updateCommand(recipe, chosenFiles(flags, env));
    for (const folder of copiesAmong(composePaths, recipe)) {
      const notice = checkCopy(folder, recipe, command);
      if (notice !== undefined) printLine(stderr, notice);
    }
  }
}

/** @returns a notice for the user, if there is one */
function checkCopy(folder: string, recipe: Recipe, command: string): string | undefined {
  let record: RecipeRecord | undefined;
  try {
    record = recordOf(folder, recipe);
  } catch (error) {
    // A damaged record is only a notice, because the deployment does not need the record.
    if (error instanceof InvalidArgumentError) return error.message;
    throw error;
  }
  if (record?.unfinished)
    throw new FailedPreconditionError(
      `the update of ${shownPath(folder)} was interrupted: complete it with \`${command}\``,
    );
  if (record !== undefined) checkResolved(folder, record);
  const missingFixes = missingChanges(folder, recipe, record).filter(({ kind }) => kind === "fix");
  if (missingFixes.length === 0) return undefined;
  const fixes = missingFixes.length === 1 ? "a fix" : `${missingFixes.length} fixes`;
  return `The recipe in ${shownPath(folder)} lacks ${fixes}. \`${command}\` shows what is new, and merges it with your changes.`;
}

function missingChanges(
  folder: string,
  recipe: Recipe,
  record: RecipeRecord | undefined,
): readonly RecipeChange[] {
  // A later copy without a record, such as the one that the example includes, has an unknown version.
  if (record === undefined)
    return recipe.isOfFirstRelease(folder, recordPathOf(folder)) ? recipe.changes : [];
  if (isNewer(record, { skep: SKEP_VERSION, changes: recipe.changes.map(({ id }) => id) }))
    return [];
  return recipe.changes.filter(({ id }) => !record.changes.includes(id));
}
