/** Finds the services of a project and its copies of the recipe. The project's variables may be unset. */
import { existsSync } from "node:fs";
import { join } from "node:path";

import type { CommandContext } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";
import { ComposeFileError, Problems } from "../stacks/core/problems.js";
import { entryOf, type YamlNode } from "../stacks/core/yaml-tree.js";
import { type FileChoice, findFiles } from "../stacks/find-files.js";
import { FileLoader } from "../stacks/load-files.js";
import { ProjectFiles, STDIN } from "../stacks/project-files.js";
import { copiesAmong } from "./recipe-copy.js";

export type RecipeContext = Pick<CommandContext, "readText" | "stdout">;

export interface Survey {
  /** The Compose files. The last one may not exist yet. */
  readonly paths: readonly string[];
  /** They are unknown if a copy's Compose file is unreadable, as it is with a conflict. */
  readonly services: ReadonlyMap<string, YamlNode>;
  /** The folders of the project's copies, under whatever names. */
  readonly copies: readonly string[];
}

/** @throws UsageError, ComposeFileError, BadValueError */
export function surveyProject(context: RecipeContext, choice: FileChoice): Survey {
  if (choice.files?.includes(STDIN) === true)
    throw new UsageError("the standard input cannot be changed: name a Compose file");
  const problems = new Problems();
  const files = new ProjectFiles((path) => context.readText(path), problems);
  const found = findFiles(choice, files);
  const paths = found.paths.length > 0 ? found.paths : [join(found.folder, "compose.yaml")];
  const existing = paths.filter((path, index) => index < paths.length - 1 || existsSync(path));
  const options = { files, problems, keepsVariables: true, activeProfiles: () => [] };
  let services: YamlNode | undefined;
  try {
    const documents = existing.flatMap((path) => files.documents(path));
    const loader = new FileLoader({ ...options, dialect: "compose" });
    if (documents.length > 0)
      services = entryOf(loader.load({ ...found, documents, includedBy: [] }), "services");
  } catch (error) {
    const isFileError = error instanceof ComposeFileError || error instanceof BadValueError;
    if (!isFileError || copiesAmong(files.composePaths).length === 0) throw error;
  }
  return {
    paths,
    services: services?.kind === "map" ? services.entries : new Map(),
    copies: copiesAmong(files.composePaths),
  };
}
