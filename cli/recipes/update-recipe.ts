/** Brings a project's copies of a recipe to the version of this package, and keeps the user's changes. */
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { conflictLine } from "../stacks/core/conflict-markers.js";
import { shownPath } from "../stacks/project-files.js";
import { beginUpdate, completeUpdate, repairScripts } from "./apply-update.js";
import { CopyFiles } from "./copy-files.js";
import { warnOfIgnoredFiles } from "./git-files.js";
import { planUpdate } from "./plan-update.js";
import { findCopies } from "./project-survey.js";
import { checkResolved, recordOf } from "./recipe-copy.js";
import { hasSameFiles, type RecipeRecord } from "./recipe-record.js";
import {
  checkRequest,
  explainFileError,
  type RecipeContext,
  type RecipeRequest,
} from "./recipe-request.js";
import { checkNotNewer, firstRecord, shippedRecord } from "./shipped-recipe.js";
import { changeLines, fileLines } from "./update-report.js";

/** @throws FailedPreconditionError while a conflict is not resolved, UsageError, ComposeFileError, BadValueError */
export async function updateRecipe(context: RecipeContext, request: RecipeRequest): Promise<void> {
  checkRequest(request);
  const { choice, recipe, recipes } = request;
  const folders = findCopies(context, choice, recipe);
  if (folders.length === 0)
    throw new UsageError(
      `the project has no copy of the recipe ${recipe.name}: to add one, leave out --update`,
    );
  const shipped = shippedRecord(recipe, recipes);
  for (const folder of folders) {
    try {
      await updateCopy(context, request, folder, shipped);
    } catch (error) {
      throw explainFileError(`cannot update ${shownPath(folder)}`, error);
    }
  }
}

async function updateCopy(
  context: RecipeContext,
  { recipe, recipes }: RecipeRequest,
  folder: string,
  shipped: RecipeRecord,
): Promise<void> {
  const print = (...lines: string[]): void => {
    for (const line of lines) printLine(context.stdout, line);
  };
  const base = recordOf(folder, recipe) ?? firstRecord(recipe, recipes);
  checkNotNewer(base, shipped, folder);
  if (base.unfinished) {
    completeUpdate(folder, base);
    print(`Completed the interrupted update of ${shownPath(folder)}.`);
  }
  checkResolved(folder, base);

  const copy = new CopyFiles(folder);
  const plan = planUpdate(base.files, shipped.files, copy);
  const conflicts = plan.edits
    .filter(({ after = "" }) => conflictLine(after) !== undefined)
    .map(({ path }) => path);
  const record = { ...shipped, conflicts };
  const changes = recipe.changes.filter(({ id }) => !base.changes.includes(id));
  const isCurrent = changes.length === 0 && hasSameFiles(base, shipped);
  if (!isCurrent) {
    print(...changeLines(changes));
    completeUpdate(folder, beginUpdate(folder, record, plan));
    print(...fileLines(plan, conflicts, (path) => copy.shown(path)));
  }
  for (const path of repairScripts(folder, shipped))
    print(`Converted ${copy.shown(path)} to UTF-8 with the line ends of Linux`);
  for (const path of plan.missing)
    print(
      `${copy.shown(path)} is missing. If you have not removed it, \`skep add ${recipe.name}\` writes it again.`,
    );
  await warnOfIgnoredFiles(context, folder, shipped);
  checkResolved(folder, record);
  if (isCurrent) print(`The recipe in ${shownPath(folder)} is up to date.`);
  else print("", "Review and commit the files, and run `skep deploy`.");
}
