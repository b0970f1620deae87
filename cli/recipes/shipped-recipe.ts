/** The versions of a recipe that this package contains. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, sep } from "node:path";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { decodeText } from "../../shared/text-file.js";
import { shownPath } from "../stacks/project-files.js";
import { withGitFiles } from "./git-files.js";
import { isNewer } from "./recipe-copy.js";
import { parseRecord, type RecipeRecord } from "./recipe-record.js";
import type { Recipe } from "./recipes.js";

/** @param recipes the folder that has a folder for each recipe */
export function shippedRecord({ changes, name }: Recipe, recipes: string): RecipeRecord {
  const files: Record<string, string> = {};
  for (const entry of readdirSync(join(recipes, name), {
    recursive: true,
    encoding: "utf8",
  }).sort()) {
    const path = join(recipes, name, entry);
    if (statSync(path).isFile())
      files[entry.replaceAll(sep, "/")] = decodeText(readFileSync(path), path);
  }
  return { skep: SKEP_VERSION, changes: changes.map(({ id }) => id), files: withGitFiles(files) };
}

/** The record that the recipe's first release did not write. Every copy without a record descends from it. */
export function firstRecord({ name }: Recipe, recipes: string): RecipeRecord {
  const path = join(recipes, `${name}-first-release.yaml`);
  return parseRecord(readFileSync(path, "utf8"), path);
}

/** @throws FailedPreconditionError */
export function checkNotNewer(record: RecipeRecord, shipped: RecipeRecord, folder: string): void {
  if (!isNewer(record, shipped)) return;
  throw new FailedPreconditionError(
    `${shownPath(folder)} has a newer recipe than this Skep ${shipped.skep}, and stays as it is: upgrade Skep first`,
  );
}
