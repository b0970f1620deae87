/** Reads the Compose files that the flags of a command select. */
import { type CommandContext, printLine } from "../context.js";
import { BadValueError, UsageError } from "../errors.js";
import { asStack } from "./compose/as-stack.js";
import type { FileFlags } from "./file-flags.js";
import type { FileSource } from "./load-files.js";
import { loadProject, type Project } from "./project.js";

/** The names are in the order in which Compose looks for them. */
const DEFAULT_FILES = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/** Prints the warnings. @throws UsageError without a file, ComposeFileError */
export function readProject(
  context: CommandContext,
  flags: FileFlags,
  reading: Pick<FileSource, "stackName" | "dialect" | "interpolation">,
): Project {
  const files = flags["compose-file"] ?? [defaultFile(context)];
  const loaded = loadProject(
    {
      ...reading,
      files,
      env: context.env,
      readText: (path) => context.readText(path),
    },
    flags.profile ?? [],
  );
  const project = reading.dialect === "compose" ? asStack(loaded) : loaded;
  for (const warning of project.warnings) printLine(context.stderr, warning);
  return project;
}

/** Compose would add the override file, which usually has settings for development. */
function defaultFile(context: CommandContext): string {
  const file = findDefaultFile(context);
  if (file === undefined)
    throw new UsageError("this folder has no compose.yaml: specify a Compose file with -c");
  const override = file.replace(".", ".override.");
  if (exists(context, override))
    printLine(context.stderr, `${override} is not read: to add it, use -c ${file} -c ${override}`);
  return file;
}

export function findDefaultFile(context: Pick<CommandContext, "readFile">): string | undefined {
  return DEFAULT_FILES.find((path) => exists(context, path));
}

/** One that cannot be read exists: its error follows when it is read. */
function exists(context: Pick<CommandContext, "readFile">, path: string): boolean {
  try {
    context.readFile(path);
    return true;
  } catch (error) {
    if (!(error instanceof BadValueError)) throw error;
    const { code = "ENOENT" } = (error.cause ?? {}) as NodeJS.ErrnoException;
    return code !== "ENOENT";
  }
}
