/** Finds the name that `skep deploy` gives to the stack of the current folder. */
import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import { ComposeFileError, Problems } from "./core/problems.js";
import { chosenFiles, type ProjectFlags } from "./file-flags.js";
import { findFiles } from "./find-files.js";
import { ProjectFiles } from "./project-files.js";
import { PROJECT_NAME, projectName } from "./project-name.js";

type Folder = Pick<CommandContext, "env" | "readText">;

/** @throws UsageError outside a project, ComposeFileError */
export function currentStack(context: Folder, flags: ProjectFlags): string {
  try {
    const name = findCurrentStack(context, flags);
    if (name !== undefined) return name;
  } catch (error) {
    if (!(error instanceof ComposeFileError)) throw error;
    throw new ComposeFileError(
      `${error.message}\nTo use the deployed services without this file, name the stack with -p.`,
    );
  }
  throw new UsageError(
    "this directory has no compose.yaml: name the stack with -p, or its Compose file with -c",
  );
}

/**
 * Reads only `name` of the files, so that their other errors do not matter.
 * @returns undefined outside a project
 * @throws ComposeFileError, BadValueError
 */
export function findCurrentStack(context: Folder, flags: ProjectFlags): string | undefined {
  if (flags["project-name"] !== undefined) return checked(flags["project-name"]);
  const problems = new Problems();
  const files = new ProjectFiles((path) => context.readText(path), problems);
  const found = findFiles(chosenFiles(flags, context.env), files);
  const chosen = found.variables.get(PROJECT_NAME) ?? "";
  if (chosen !== "") return checked(chosen);
  if (found.paths.length === 0) return undefined;
  const documents = found.paths.flatMap((path) => files.documents(path));
  const name = projectName(documents, found, problems);
  problems.throwErrors();
  return checked(name);
}

function checked(name: string): string {
  if (name.trim() !== "") return name.trim();
  throw new UsageError("name the stack with -p, or set `name` in the Compose file");
}
