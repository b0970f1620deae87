/** A Compose project with a command line, and what `skep deploy` reads from it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

import type { Environment } from "../../cli/daemon/endpoint.js";
import { BadValueError } from "../../cli/errors.js";
import { currentStack } from "../../cli/stacks/current-stack.js";
import type { FileFlags, ProjectFlags } from "../../cli/stacks/file-flags.js";
import { printYaml } from "../../cli/stacks/print-yaml.js";
import { readProject } from "../../cli/stacks/read-project.js";
import { decodeText } from "../../shared/text-file.js";
import { type Meaning, meaningOf } from "./meaning.js";

export interface Sample {
  readonly files: Readonly<Record<string, string>>;
  readonly env?: Environment;
  readonly flags?: FileFlags & ProjectFlags;
  /** The working directory, within the project. */
  readonly cwd?: string;
}

export interface SkepReading {
  readonly meaning: Meaning;
  readonly warnings: string;
  /** The stack that `skep ps` would show. */
  readonly currentStack: string;
}

export const HOME = "/home/user";

/** @param folder has the files of the sample */
export function readWithSkep({ env, flags = {}, cwd = "" }: Sample, folder: string): SkepReading {
  let warnings = "";
  const context = {
    env: { HOME, ...env },
    stderr: { write: (text: string | Uint8Array) => (warnings += String(text)) },
    readText: (path: string) => decodeText(readFile(path), path),
  };
  const before = process.cwd();
  process.chdir(join(folder, cwd));
  try {
    const { name, root } = readProject(context, flags, {
      stackName: flags["project-name"],
      dialect: "compose",
      interpolation: "replace-variables",
    });
    const meaning = meaningOf({ ...(parse(printYaml(root)) as object), name });
    return { meaning, warnings, currentStack: currentStack(context, flags) };
  } finally {
    process.chdir(before);
  }
}

function readFile(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new BadValueError(`cannot read ${path}`, { cause });
  }
}
