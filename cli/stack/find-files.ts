/** Chooses the Compose files, the env files and the folder of a project, as Compose does. */
import { delimiter, dirname, join, relative, resolve } from "node:path";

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

/** What the user has chosen; the rest is searched. */
export interface FileChoice {
  /** `-` is the standard input. */
  readonly files?: readonly string[] | undefined;
  readonly envFiles?: readonly string[] | undefined;
  readonly folder?: string | undefined;
  readonly env: Environment;
}

export interface FoundFiles {
  /** Empty outside a project. */
  readonly paths: readonly string[];
  /** Relative paths in the files start here. */
  readonly folder: string;
  /** The env files that were named in place of `.env`. */
  readonly envFiles: readonly string[];
  /** Those of the environment, and of the env files for what it does not set. */
  readonly variables: Variables;
  /** What the user may not expect of this choice. */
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

  const start = folderOf(choice.files);
  const own = variablesOf(env);
  const early = isDisabled ? own : files.variables(start, envFiles, own);
  const { paths, notes } = choice.files
    ? { paths: choice.files, notes: [] }
    : (namedFiles(early, files) ?? defaultFile(start, files));
  const folder = folderOf(paths);
  const hasMore = folder !== start && envFiles.length === 0 && !isDisabled;
  const variables = hasMore ? files.variables(folder, [], early) : early;
  const unused =
    variables.has("COMPOSE_FILE") && !early.has("COMPOSE_FILE")
      ? [
          `COMPOSE_FILE of ${join(folder, ".env")} applies only if you run the command in its folder`,
        ]
      : [];
  return { paths, folder, envFiles, variables, notes: [...notes, ...unused] };
}

type Paths = Pick<FoundFiles, "paths" | "notes">;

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

/** Compose would add the override file, which usually has settings for development. */
function defaultFile(folder: string, files: ProjectFiles): Paths {
  const firstOf = (names: readonly string[]): string | undefined =>
    names.map((name) => relative("", join(folder, name))).find((path) => files.exists(path));
  const file = firstOf(DEFAULT_FILES);
  if (file === undefined)
    return folder === dirname(folder)
      ? { paths: [], notes: [] }
      : defaultFile(dirname(folder), files);
  const override = firstOf(OVERRIDE_FILES);
  const notes = [
    ...(folder === resolve() ? [] : [`Reading ${file}`]),
    ...(override ? [`${override} is not read: to add it, use -c ${file} -c ${override}`] : []),
  ];
  return { paths: [file], notes };
}
