/** Reads the Compose files that the flags of a command select. */
import type { CommandContext, OutputStream } from "../context.js";
import { asStack } from "./compose/as-stack.js";
import { chosenFiles, type FileFlags } from "./file-flags.js";
import type { FileChoice } from "./find-files.js";
import { type FileSource, loadProject, type Project } from "./project.js";

interface ReadingContext extends Pick<CommandContext, "env" | "readText"> {
  readonly stderr: Pick<OutputStream, "write">;
}

export type Reading = Omit<FileSource, keyof FileChoice | "readText">;

/** Prints the warnings. @throws UsageError without a file, ComposeFileError */
export function readProject(context: ReadingContext, flags: FileFlags, reading: Reading): Project {
  const loaded = loadProject(
    { ...reading, ...chosenFiles(flags, context.env), readText: (path) => context.readText(path) },
    flags.profile ?? [],
  );
  const project = reading.dialect === "compose" ? asStack(loaded) : loaded;
  for (const warning of project.warnings) context.stderr.write(`${warning}\n`);
  return project;
}
