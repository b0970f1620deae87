/** Chooses the Compose files, the env files and the folder of a project, as Compose does. */
import { basename, delimiter, dirname, join, relative, resolve } from "node:path";

import type { Environment } from "../daemon/endpoint.js";
import { UsageError } from "../errors.js";
import { type Variables, variablesOf } from "./core/interpolate.js";
import { TRUE } from "./core/shape.js";
import type { ProjectFiles } from "./project-files.js";

/** The names are in the order in which Compose looks for them. */
const DEFAULT_FILES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const OVERRIDE_FILES = [
  "compose.override.yml",
  "compose.override.yaml",
  "docker-compose.override.yml",
  "docker-compose.override.yaml",
];

/** What the user has chosen with flags. Whatever is undefined is searched for. */
export interface FileChoice {
  /** `-` is the standard input. */
  readonly files?: readonly string[] | undefined;
  readonly envFiles?: readonly string[] | undefined;
  readonly folder?: string | undefined;
  readonly env: Environment;
}

export interface FoundFiles {
  /** The paths of the Compose files. The list is empty outside a project. */
  readonly paths: readonly string[];
  /** The override file beside a file that was searched for. It is not among `paths`. */
  readonly override?: string | undefined;
  /** Relative paths in the files start here. */
  readonly folder: string;
  /** The env files that were named in place of `.env`. */
  readonly envFiles: readonly string[];
  /** The variables of the environment, completed by those of the env files. */
  readonly variables: Variables;
  /** Lines that tell the user of anything unexpected about the chosen files. */
  readonly notes: readonly string[];
}

/**
 * The `.env` of the working directory can name files in another folder, whose `.env` is then read too.
 * @throws UsageError, ComposeFileError, BadValueError
 */
export function findFiles(choice: FileChoice, files: ProjectFiles): FoundFiles {
  const { env } = choice;
  const envFiles = choice.envFiles ?? (env["COMPOSE_ENV_FILES"] ?? "").split(",").filter(Boolean);
  const isDisabled = envFiles.length === 0 && TRUE.test(env["COMPOSE_DISABLE_ENV_FILE"] ?? "");
  const folderOf = ([first = ""]: readonly string[] = []): string =>
    resolve(choice.folder ?? dirname(first));

  const startFolder = folderOf(choice.files);
  const own = variablesOf(env);
  const startVariables = isDisabled ? own : files.variables(startFolder, envFiles, own);
  const named = choice.files
    ? { paths: choice.files, notes: [] }
    : namedFiles(startVariables, files);
  const { paths, override, notes }: Paths = named ?? defaultFile(startFolder, files);
  const folder = folderOf(paths);
  const readsDotenv = envFiles.length === 0 && !isDisabled;
  const variables =
    readsDotenv && folder !== startFolder
      ? files.variables(folder, [], startVariables)
      : startVariables;
  const isSearched = named === undefined;
  if (isSearched && !startVariables.has("COMPOSE_FILE") && readsDotenv && paths[0] !== undefined)
    checkFoldersAbove(startFolder, resolve(paths[0]), (above) =>
      files.variables(above, [], startVariables),
    );
  return { paths, override, folder, envFiles, variables, notes };
}

export function isOverrideFile(path: string): boolean {
  return OVERRIDE_FILES.includes(basename(path));
}

/**
 * Refuses a `COMPOSE_FILE` in the `.env` of a parent folder. Compose ignores it, so a command in a
 * subfolder would deploy other files than in the project's folder.
 * @param found the default file, in `folder` or above it
 */
function checkFoldersAbove(
  folder: string,
  found: string,
  variablesIn: (folder: string) => Variables,
): void {
  if (folder === dirname(found)) return;
  const above = dirname(folder);
  const named = variablesIn(above).get("COMPOSE_FILE");
  if (named && resolve(above, named) !== found)
    throw new UsageError(
      `COMPOSE_FILE of ${join(above, ".env")} applies only in its directory: run the command there, or name the files with -c`,
    );
  checkFoldersAbove(above, found, variablesIn);
}

type Paths = Pick<FoundFiles, "paths" | "override" | "notes">;

function namedFiles(variables: Variables, files: ProjectFiles): Paths | undefined {
  const given = variables.get("COMPOSE_FILE") ?? "";
  if (given === "") return undefined;
  const separator = variables.get("COMPOSE_PATH_SEPARATOR") || delimiter;
  const paths = given.split(separator);
  const missing = paths.find((path) => path !== "-" && !files.exists(path));
  if (missing === undefined) return { paths, notes: [`COMPOSE_FILE selects ${paths.join(", ")}`] };
  const hint = /[:;, ]/.test(missing)
    ? ` (separate files with "${separator}", or set COMPOSE_PATH_SEPARATOR)`
    : "";
  throw new UsageError(`COMPOSE_FILE names "${missing}", which is not a file${hint}`);
}

/** Looks for a default file in `folder` and above it. */
function defaultFile(folder: string, files: ProjectFiles): Paths {
  const file = firstOf(DEFAULT_FILES, folder, files);
  if (file === undefined)
    return folder === dirname(folder)
      ? { paths: [], notes: [] }
      : defaultFile(dirname(folder), files);
  const notes = folder === resolve() ? [] : [`Reading ${file}`];
  return { paths: [file], override: firstOf(OVERRIDE_FILES, folder, files), notes };
}

function firstOf(
  names: readonly string[],
  folder: string,
  files: ProjectFiles,
): string | undefined {
  return names.map((name) => relative("", join(folder, name))).find((path) => files.exists(path));
}
