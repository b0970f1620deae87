/** The flags of commands that act on the deployed stack of a project. */
import { namesOf } from "../flags/completion-sources.js";
import { type FlagSet, type FlagValues, text } from "../flags/flag.js";
import { FILE_FLAGS } from "./file-flags.js";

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
