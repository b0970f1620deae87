/** Copies a recipe into a project, and includes it. It checks before it writes, and replaces no file of a recipe. */
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { encodingOf } from "../../shared/text-file.js";
import { printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { shownPath } from "../stacks/project-files.js";
import { withInclude } from "./add-include.js";
import { warnOfIgnoredFiles } from "./git-files.js";
import { surveyProject } from "./project-survey.js";
import { encode, readIfExists, writeWhole } from "./project-text.js";
import { isCopy, recordOf, recordPathOf, updateCommand } from "./recipe-copy.js";
import { formatRecord, hasSameFiles, type RecipeRecord } from "./recipe-record.js";
import {
  checkRequest,
  explainFileError,
  type RecipeContext,
  type RecipeRequest,
} from "./recipe-request.js";
import { checkNotNewer, shippedRecord } from "./shipped-recipe.js";

/** @throws UsageError, ComposeFileError, BadValueError */
export async function addRecipe(context: RecipeContext, request: RecipeRequest): Promise<void> {
  checkRequest(request);
  const { choice, recipe, recipes } = request;
  const { name } = recipe;
  const entry = `${name}/compose.yaml`;
  const { file, folder, isIncluded, taken } = surveyProject(context, choice, entry, recipes);
  if (taken.length > 0)
    throw new UsageError(
      `the project already has ${taken.join(" and ")}, which would be merged with that of the recipe: remove or rename it. ${recipe.ifTaken}`,
    );
  const shipped = shippedRecord(recipe, recipes);
  const copy = join(folder, name);
  try {
    const changes = missingFiles(request, shipped, copy);
    if (!isIncluded) changes.set(file, including(file, entry));
    for (const [path, content] of changes) {
      const verb = existsSync(path) ? "Changed" : "Created";
      writeWhole(path, content);
      printLine(context.stdout, `${verb} ${shownPath(resolve(path))}`);
    }
    if (changes.size === 0) printLine(context.stdout, `The project already has ${name}.`);
  } catch (error) {
    throw explainFileError(`cannot add ${name}`, error);
  }
  printLine(context.stdout, `\n${recipe.usage}`);
  await warnOfIgnoredFiles(context, copy, shipped);
}

/**
 * The record comes first, so that an interrupted command leaves a copy that a repetition recognizes.
 * @throws UsageError if the folder has another version of the recipe, or other files with its names
 */
function missingFiles(
  { choice, recipe }: RecipeRequest,
  shipped: RecipeRecord,
  copy: string,
): Map<string, Buffer> {
  const record = recordOf(copy, recipe);
  if (record !== undefined) checkNotNewer(record, shipped, copy);
  const isCurrent = record !== undefined && !record.unfinished && hasSameFiles(record, shipped);
  const files = new Map<string, Buffer>();
  if (!isCurrent) files.set(recordPathOf(copy), Buffer.from(formatRecord(shipped)));
  for (const [name, text] of Object.entries(shipped.files)) {
    const path = join(copy, name);
    if (!existsSync(path)) files.set(path, Buffer.from(text));
    else if (!isCurrent && readIfExists(path) !== text) {
      const remedy = isCopy(copy, recipe)
        ? `to merge this version of the recipe into it, run \`${updateCommand(recipe, choice)}\``
        : "move it away";
      throw new UsageError(`${shownPath(path)} exists and differs from the recipe: ${remedy}`);
    }
  }
  return files;
}

/** The new content of the Compose file, in its own encoding. */
function including(file: string, entry: string): Buffer {
  if (!existsSync(file)) return Buffer.from(`include:\n  - ${entry}\n`);
  const bytes = readFileSync(file);
  const encoding = encodingOf(bytes, file);
  const text = withInclude(new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes), entry);
  if (text === undefined)
    throw new UsageError(`add ${entry} to \`include\` in ${file} by hand, and repeat the command`);
  return encode(text, encoding);
}
