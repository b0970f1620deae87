/** Reads a project as `skep deploy` does. Whether its override file counts depends on the stack's last release. */
import { type CommandContext, printLine } from "../context.js";
import { unless } from "../optional-answer.js";
import { Problems } from "./core/problems.js";
import { findCurrentStack } from "./current-stack.js";
import { chosenFiles, type FileFlags } from "./file-flags.js";
import { findFiles, isOverrideFile } from "./find-files.js";
import { lastSource } from "./local-stack.js";
import type { Project } from "./project.js";
import { ProjectFiles } from "./project-files.js";
import { type Reading, readProject } from "./read-project.js";
import { ofStack } from "./stack-objects.js";

/** Prints the warnings. @throws UsageError without a file, ComposeFileError */
export async function readForCluster(
  given: CommandContext,
  flags: FileFlags,
  wanted: Pick<Reading, "stackName" | "service">,
): Promise<Project> {
  const reading = { ...wanted, dialect: "compose", interpolation: "replace-variables" } as const;
  if (flags["compose-file"] !== undefined) return readProject(given, flags, reading);
  const context = withCachedFiles(given);
  const files = new ProjectFiles((path) => context.readText(path), new Problems());
  const { isSearched, override } = findFiles(chosenFiles(flags, context.env), files);
  if (override !== undefined) {
    const stack = wanted.stackName ?? findCurrentStack(context, flags) ?? "";
    const deployedFiles = await filesOfStack(context, stack);
    return readProject(context, flags, { ...reading, deployedFiles });
  }
  const project = readProject(context, flags, reading);
  if (isSearched) await warnOfMissingOverride(context, project.name);
  return project;
}

/** An env file may be the standard input, which can be read only once. */
function withCachedFiles(context: CommandContext): CommandContext {
  const texts = new Map<string, string>();
  const readText = (path: string): string => {
    const text = texts.get(path) ?? context.readText(path);
    texts.set(path, text);
    return text;
  };
  return { ...context, readText };
}

/** @returns no files for a stack that has only services, such as an imported one, and undefined for a new stack */
async function filesOfStack(
  { client }: CommandContext,
  stack: string,
): Promise<readonly string[] | undefined> {
  const source = await lastSource(client, stack);
  if (source !== undefined) return source.Files;
  const services = await client.request("GET /services", ofStack(stack));
  return services.length > 0 ? [] : undefined;
}

/** Git usually ignores the override file, so a fresh clone lacks it. */
async function warnOfMissingOverride(context: CommandContext, stack: string): Promise<void> {
  const source = await unless("failed", lastSource(context.client, stack));
  const missing = source?.Files.find(isOverrideFile);
  if (missing === undefined) return;
  printLine(
    context.stderr,
    `WARNING: the stack was deployed with ${missing}, which this directory lacks, so its settings are left out`,
  );
}
