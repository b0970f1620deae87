/** The flags that select a stack's Compose files. */
import { csvFields } from "../flags/csv.js";
import { type Flag, type FlagSet, type FlagValues, list } from "../flags/flag.js";

const composeFiles: Flag<string[]> = {
  short: "c",
  valueType: "stringSlice",
  summary:
    'Path to a Compose file, or "-" to read from stdin; repeatable, later files override (default compose.yaml)',
  completion: { kind: "files" },
  parse: (input, before = []) => [...before, ...csvFields(input)],
};

export const FILE_FLAGS = {
  "compose-file": composeFiles,
  profile: list("Also include the services of this profile (default $COMPOSE_PROFILES)"),
} satisfies FlagSet;

export type FileFlags = FlagValues<typeof FILE_FLAGS>;
