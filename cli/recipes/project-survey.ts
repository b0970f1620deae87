/** Finds where a recipe goes or is in a project, and which of its names are taken. */
import { join, resolve } from "node:path";

import type { CommandContext } from "../context.js";
import { BadValueError } from "../errors.js";
import { ComposeFileError, Problems } from "../stacks/core/problems.js";
import { entryOf, type YamlNode } from "../stacks/core/yaml-tree.js";
import { type FileChoice, findFiles, type FoundFiles } from "../stacks/find-files.js";
import { FileLoader } from "../stacks/load-files.js";
import { ProjectFiles } from "../stacks/project-files.js";
import { copiesAmong } from "./recipe-copy.js";
import type { Recipe } from "./recipes.js";

interface Survey {
  /** The first Compose file, which may not exist yet. */
  readonly file: string;
  readonly folder: string;
  readonly isIncluded: boolean;
  /** The recipe's names that the project already uses, such as `service db`. */
  readonly taken: readonly string[];
}

/**
 * The project need not be complete: its variables may be unset, and it may depend on the recipe already.
 * @param entry the recipe's Compose file, relative both to the project and to `recipes`
 * @throws ComposeFileError, BadValueError
 */
export function surveyProject(
  context: Pick<CommandContext, "readText">,
  choice: FileChoice,
  entry: string,
  recipes: string,
): Survey {
  const problems = new Problems();
  const found = findFiles(choice, new ProjectFiles((path) => context.readText(path), problems));
  const { folder, paths } = found;
  const original = join(recipes, entry);
  const copy = join(folder, entry);
  const readText = (path: string) => context.readText(resolve(path) === copy ? original : path);
  const files = new ProjectFiles(readText, problems);
  const own = paths.length === 0 ? [] : namesIn(load(found, files, problems));
  const isIncluded = files.composePaths.includes(copy);
  const needed = isIncluded ? [] : files.documents(original).flatMap(namesIn);
  const taken = needed.filter((name) => own.includes(name));
  return { file: paths[0] ?? join(folder, "compose.yaml"), folder, isIncluded, taken };
}

/**
 * The folders of the project's copies, under whatever names. The Compose file of a copy may be unreadable,
 * as it is with a conflict.
 * @throws ComposeFileError, BadValueError
 */
export function findCopies(
  context: Pick<CommandContext, "readText">,
  choice: FileChoice,
  recipe: Recipe,
): string[] {
  const problems = new Problems();
  const files = new ProjectFiles((path) => context.readText(path), problems);
  const found = findFiles(choice, files);
  try {
    if (found.paths.length > 0) load(found, files, problems);
  } catch (error) {
    const isFileError = error instanceof ComposeFileError || error instanceof BadValueError;
    if (!isFileError || copiesAmong(files.composePaths, recipe).length === 0) throw error;
  }
  const usualFile = join(found.folder, recipe.name, "compose.yaml");
  return copiesAmong([...files.composePaths, usualFile], recipe);
}

function load(found: FoundFiles, files: ProjectFiles, problems: Problems): YamlNode {
  const options = { files, problems, keepsVariables: true, activeProfiles: () => [] };
  const loader = new FileLoader({ ...options, dialect: "compose" });
  const documents = found.paths.flatMap((path) => files.documents(path));
  return loader.load({ ...found, documents, includedBy: [] });
}

/** The default network is meant to be shared, and a project's own secret replaces a generated one. */
function namesIn(root: YamlNode): string[] {
  return ["service", "volume", "network", "config"]
    .flatMap((kind) => {
      const section = entryOf(root, `${kind}s`);
      return section?.kind === "map"
        ? [...section.entries.keys()].map((key) => `${kind} ${key}`)
        : [];
    })
    .filter((name) => name !== "network default");
}
