/** Says which edits of settings have not arrived, because a task had changed those files. */
import { join, posix, relative } from "node:path";
import { buffer } from "node:stream/consumers";

import { shellWord } from "../../../shared/core/shell-word.js";
import { changedFiles, type DeploymentPlan } from "../../../shared/docker-api/deployment.js";
import { SHIPPED_LABEL } from "../../../shared/model/secret.js";
import { readArchive } from "../../archive/read-archive.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { filterQuery } from "../../flags/filter.js";
import { unless } from "../../optional-answer.js";
import { shownPath } from "../project-files.js";
import { scopedName } from "../specs/stack-names.js";
import type { StackSpec } from "../specs/stack-spec.js";
import type { ProjectWithVolumes } from "./with-directories.js";

interface PlannedFiles {
  readonly plan: DeploymentPlan;
  readonly stack: StackSpec;
}

/** Follows a deployment that has succeeded. */
export async function warnOfKeptSettings(
  context: CommandContext,
  { directories, project: { folder, name: stack } }: ProjectWithVolumes,
  planned: PlannedFiles,
): Promise<void> {
  const edited = editedPaths(planned);
  for (const { isNew, mounts, settings, source } of directories) {
    const mount = mounts.find(({ isActive }) => isActive);
    if (isNew || mount === undefined) continue;
    for (const path of settings) {
      const file = join(source, path);
      if (!edited.includes(relative(folder, file))) continue;
      const target = posix.join(mount.target, path);
      const service = scopedName(stack, mount.key);
      const present = await unless("failed", readFromTask(context.client, service, target));
      if (present === undefined || present.equals(context.readFile(file))) continue;
      const lines = [
        `WARNING: ${mount.key} does not have your version of ${shownPath(file)}, because its volume has another one, which a task may have written.`,
        `To see that version, run \`skep exec -T ${service} cat ${shellWord(target)}\``,
        `To overwrite it, run \`skep exec -T ${service} tee ${shellWord(target)} <${shellWord(shownPath(file))}\`, and then \`skep restart ${service}\``,
      ];
      printLine(context.stderr, lines.join("\n  "));
    }
  }
}

/** The paths are relative to the project. */
function editedPaths({ plan, stack }: PlannedFiles): string[] {
  const names = changedFiles(plan).map(({ Name }) => Name);
  return [...stack.configs, ...stack.secrets]
    .filter(({ Name = "" }) => names.includes(Name))
    .map(({ Labels }) => Labels?.[SHIPPED_LABEL] ?? "");
}

/** @returns undefined if the service has had no container */
async function readFromTask(
  client: Client,
  service: string,
  path: string,
): Promise<Buffer | undefined> {
  const filters = filterQuery({ service: [service] });
  const tasks = await client.request("GET /tasks", { query: { filters } });
  const id = tasks
    .toSorted((a, b) => Date.parse(b.CreatedAt) - Date.parse(a.CreatedAt))
    .map(({ Status }) => Status.ContainerStatus?.ContainerID)
    .find((found) => found !== undefined);
  if (id === undefined) return undefined;
  const archive = await client.download("GET /containers/:id/archive", { id, query: { path } });
  for await (const { content } of readArchive(archive.content, () => undefined))
    return await buffer(content);
  return undefined;
}
