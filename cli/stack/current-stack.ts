/** Finds the name that `skep deploy` gives to the stack of the current folder. */
import { dirname, resolve } from "node:path";

import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import { interpolateTree } from "./core/interpolate.js";
import { Problems } from "./core/problems.js";
import { entryOf, textOf } from "./core/yaml-tree.js";
import { environmentOf, nameOfFolder, PROJECT_NAME } from "./load-files.js";
import { parseYaml } from "./parse-yaml.js";
import { ProjectFiles } from "./project-files.js";
import type { ProjectFlags } from "./project-flags.js";
import { findDefaultFile } from "./read-project.js";

type Folder = Pick<CommandContext, "env" | "readFile" | "readText">;

/** @throws UsageError outside a project, ComposeFileError */
export function currentStack(context: Folder, flags: ProjectFlags): string {
  const name = findCurrentStack(context, flags);
  if (name !== undefined) return name;
  throw new UsageError(
    "this folder has no compose.yaml: name the stack with -p, or its Compose file with -c",
  );
}

/**
 * Reads only `name` of the files, so that their other errors do not matter.
 * @returns undefined outside a project
 * @throws ComposeFileError, BadValueError
 */
export function findCurrentStack(context: Folder, flags: ProjectFlags): string | undefined {
  if (flags["project-name"] !== undefined) return checked(flags["project-name"]);
  const paths = flags["compose-file"] ?? [findDefaultFile(context) ?? []].flat();
  const folder = dirname(resolve(paths[0] ?? "-"));
  const files = new ProjectFiles((path) => context.readText(path), new Problems());
  const environment = environmentOf({ env: context.env, stackName: undefined });
  const variables = files.variables(folder, [], environment);
  const chosen = variables.get(PROJECT_NAME) ?? "";
  if (chosen !== "") return checked(chosen);
  if (paths.length === 0) return undefined;
  const name = paths
    .flatMap((path) => parseYaml(files.text(path), path))
    .flatMap((document) => entryOf(document, "name") ?? [])
    .at(-1);
  const problems = new Problems();
  const written = name && textOf(interpolateTree(name, variables, problems));
  problems.throwErrors();
  return checked(written ?? nameOfFolder(folder));
}

function checked(name: string): string {
  if (name.trim() !== "") return name.trim();
  throw new UsageError("name the stack with -p, or set `name` in the Compose file");
}
