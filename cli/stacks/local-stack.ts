/** Reads the files of a stack for a command that does not apply them, and only points out what they say. */
import { basename } from "node:path";

import type { ReleaseSource } from "../../shared/docker-api/release.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { type CommandContext, NO_OUTPUT } from "../context.js";
import type { Client } from "../daemon/client.js";
import { omitUndefined } from "../omit-undefined.js";
import { unless } from "../optional-answer.js";
import { planBuilds } from "./builds/plan-builds.js";
import { findCurrentStack } from "./current-stack.js";
import { type ProjectWithVolumes, withDirectories } from "./directories/with-directories.js";
import type { ProjectFlags } from "./file-flags.js";
import { STDIN } from "./project-files.js";
import { readProject } from "./read-project.js";
import { type StackSpec, stackSpec } from "./specs/stack-spec.js";

/** Returns how the stack was last deployed, or undefined if it has no releases. */
export async function lastSource(
  client: Client,
  stack: string,
): Promise<ReleaseSource | undefined> {
  const releases = client.request("GET /skep/v1/stacks/:id/releases", { id: stack });
  return (await unless("refused", releases))?.at(-1)?.Source;
}

/** @returns undefined if the files are missing or invalid, or if the stack was deployed from other files */
export async function readLocalStack(
  context: CommandContext,
  flags: ProjectFlags,
  name: string,
  source: ReleaseSource | undefined,
): Promise<(ProjectWithVolumes & { readonly stack: StackSpec }) | undefined> {
  if (source === undefined || flags["compose-file"]?.includes(STDIN)) return undefined;
  const files = omitUndefined({
    "compose-file": flags["compose-file"],
    "env-file": flags["env-file"],
    "project-directory": flags["project-directory"],
  });
  try {
    // A second stack of a project, such as `-p staging`, usually has other variables.
    if (Object.keys(files).length === 0 && findCurrentStack(context, {}) !== name) return undefined;
    const silent = { ...context, stderr: NO_OUTPUT };
    const read = readProject(
      silent,
      { ...files, profile: source.Profiles },
      {
        stackName: name,
        dialect: source.Dialect,
        interpolation: "replace-variables",
        deployedFiles: source.Files,
      },
    );
    if (fileNames(read.files) !== fileNames(source.Files)) return undefined;
    const { directories, project: mounted } = await withDirectories(silent, read);
    const { project } = planBuilds(mounted);
    const readFile = (path: string): Uint8Array => context.readFile(path);
    return {
      project,
      directories,
      stack: stackSpec(name, project, { variables: project.variables, readFile }),
    };
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}

function fileNames(paths: readonly string[]): string {
  return paths.map((path) => basename(path)).join();
}
