/** Reads a project as `skep deploy` does. Whether its override file counts depends on the stack's last release. */
import { basename } from "node:path";

import { type CommandContext, printLine } from "../context.js";
import { unless } from "../optional-answer.js";
import { Problems } from "./core/problems.js";
import { findCurrentStack } from "./current-stack.js";
import { chosenFiles, type FileFlags } from "./file-flags.js";
import { findFiles } from "./find-files.js";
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
  const context = withCachedFiles(given);
  const files = new ProjectFiles((path) => context.readText(path), new Problems());
  const { override } = findFiles(chosenFiles(flags, context.env), files);
  let deployedFiles: readonly string[] | undefined;
  if (override !== undefined) {
    const stack = wanted.stackName ?? findCurrentStack(context, flags) ?? "";
    deployedFiles = await filesOfStack(context, stack);
  }
  const project = readProject(context, flags, { ...reading, deployedFiles });
  await warnOfOmittedFiles(context, project);
  return project;
}

/** An env file may be the standard input, which can be read only once. */
function withCachedFiles(context: CommandContext): CommandContext {
  const texts = new Map<string, string>();
  const readText = (path: string): string =>
    texts.getOrInsertComputed(path, () => context.readText(path));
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

/** Git usually ignores the override file, so a fresh clone lacks it. A list of `-c` can forget any file. */
async function warnOfOmittedFiles(
  context: CommandContext,
  { files, name }: Project,
): Promise<void> {
  const source = await unless("failed", lastSource(context.client, name));
  const read = new Set(files.map((path) => basename(path)));
  // Another first file is another way to describe the whole stack.
  const omitted = source?.Files.slice(1).filter((path) => !read.has(basename(path))) ?? [];
  if (omitted.length === 0) return;
  printLine(
    context.stderr,
    `WARNING: the last release also had ${omitted.join(", ")}, whose settings are now left out: to keep them, name all files with -c`,
  );
}
