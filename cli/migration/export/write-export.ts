/** Exports a cluster into a folder, and prints how to deploy the files. */
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { type CommandContext, printLine } from "../../context.js";
import { BadValueError, UsageError } from "../../errors.js";
import { readCluster } from "../cluster-objects.js";
import { type Export, exportFiles, type ExportOptions } from "./export-files.js";

export interface ExportTarget extends ExportOptions {
  readonly folder: string;
  /** Whether files with other contents are replaced. */
  readonly existing: "replaced" | "refused";
}

/** @throws UsageError before anything is written, BadValueError if a file cannot be written */
export async function writeExport(context: CommandContext, target: ExportTarget): Promise<void> {
  const { client, stdout, stderr } = context;
  const exported = exportFiles(await readCluster(client), target);
  if (exported.stacks.size === 0) throw new UsageError("there are no services to export");
  try {
    if (target.existing === "refused") await checkFiles(target.folder, exported.files);
    for (const [path, content] of exported.files) {
      const full = join(target.folder, path);
      await mkdir(dirname(full), { recursive: true });
      await writeFile(full, content);
    }
  } catch (cause) {
    if (cause instanceof UsageError) throw cause;
    const message = `cannot write to ${target.folder}: ${(cause as Error).message}`;
    throw new BadValueError(message, { cause });
  }
  for (const warning of exported.warnings) printLine(stderr, `not exported: ${warning}`);
  for (const line of instructions(target.folder, exported)) printLine(stdout, line);
}

/** A second export of the same cluster changes nothing. */
async function checkFiles(folder: string, files: Export["files"]): Promise<void> {
  for (const [path, content] of files) {
    const full = join(folder, path);
    const present = existsSync(full) ? await readFile(full) : undefined;
    if (present !== undefined && !present.equals(Buffer.from(content))) {
      throw new UsageError(`${full} exists and differs: choose another directory, or add --force`);
    }
  }
}

function instructions(folder: string, { files, stacks, script }: Export): string[] {
  const deployments = [...stacks].map(
    ([path, stack]) => `  docker stack deploy -c ${path} ${stack ?? "NAME"}`,
  );
  return [
    `${files.size} ${files.size === 1 ? "file" : "files"} written to ${folder}. On a manager of a Docker Swarm:`,
    "",
    `  cd ${folder}`,
    ...(script === undefined ? [] : [`  sh ${script}`]),
    ...deployments,
  ];
}
