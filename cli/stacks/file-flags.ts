/** The flags that select a project and its Compose files. */
import type { Environment } from "../daemon/endpoint.js";
import { namesOf } from "../flags/completion-sources.js";
import { csvFields } from "../flags/csv.js";
import { type Flag, type FlagSet, type FlagValues, list, text } from "../flags/flag.js";
import type { FileChoice } from "./find-files.js";

const composeFiles: Flag<string[]> = {
  short: "c",
  valueType: "stringSlice",
  summary:
    'Path to a Compose file, or "-" to read from stdin; repeatable, later files override; also $COMPOSE_FILE (default compose.yaml)',
  completion: { kind: "files" },
  parse: (input, before = []) => [...before, ...csvFields(input)],
};

export const FILE_FLAGS = {
  "compose-file": composeFiles,
  "env-file": list("Read variables for the Compose files from this file instead of .env", {
    completion: { kind: "files" },
  }),
  profile: list("Also include the services of this profile (default $COMPOSE_PROFILES)"),
  "project-directory": text(
    "Directory at which relative paths start (default: that of the first file)",
    {
      completion: { kind: "files" },
    },
  ),
} satisfies FlagSet;

export type FileFlags = FlagValues<typeof FILE_FLAGS>;

export function chosenFiles(flags: FileFlags, env: Environment): FileChoice {
  const { "compose-file": files, "env-file": envFiles, "project-directory": folder } = flags;
  return { files, envFiles, folder, env };
}

/** The flags of commands that act on the deployed stack of a project. */
export const PROJECT_FLAGS = {
  "compose-file": FILE_FLAGS["compose-file"],
  "env-file": FILE_FLAGS["env-file"],
  "project-directory": FILE_FLAGS["project-directory"],
  "project-name": text("Name of the stack (default: that of the project in this directory)", {
    short: "p",
    completion: namesOf("stack"),
  }),
} satisfies FlagSet;

export type ProjectFlags = FlagValues<typeof PROJECT_FLAGS>;
