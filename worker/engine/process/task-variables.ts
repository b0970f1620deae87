/**
 * Gives a process its secrets and configs. It has the host's files instead of its own, so they are
 * in folders that environment variables name.
 */
import { join, normalize } from "node:path";

import { readFileIfExists } from "../../../shared/durable-file.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import type { PlaceholderValues } from "../../../shared/template/core/placeholders.js";
import { secretVariables } from "../../../shared/template/core/secret-variables.js";
import type { TaskRun } from "../engine.js";
import type { MemoryFile, MemoryFiles } from "../memory-files.js";
import { type TaskFile, taskFiles } from "../task-files.js";
import type { LaunchPlan } from "./core/launch-plan.js";
import type { StoredTask } from "./task-folder.js";

const FOLDERS = { secret: "secrets", config: "configs" };

const VARIABLES_FILE = "variables.json";

/**
 * Adds `SKEP_SECRETS` and `SKEP_CONFIGS` to the plan, if the task has any. The plan is stored on a disk, so
 * its variables with secrets move to a file in memory.
 *
 * @throws TaskRefusedError
 */
export async function writeTaskFiles(
  memory: MemoryFiles,
  run: TaskRun,
  values: PlaceholderValues,
  { owner, plan }: StoredTask,
): Promise<StoredTask> {
  const files = taskFiles(run, values).map((file) => ({ ...file, path: pathOf(file) }));
  if (files.length === 0) return { plan, ...(owner && { owner }) };
  const names = secretVariables(run.template.template.ContainerSpec);
  const variables = Object.entries(plan.env);
  const secret = variables.filter(([name]) => names.includes(name));
  const plain = variables.filter(([name]) => !names.includes(name));
  const hidden = secret.length === 0 ? [] : [variablesFile(Object.fromEntries(secret))];
  const folder = await memory.write(run.taskId, [...files, ...hidden], owner);
  for (const kind of new Set(files.map((file) => FOLDERS[file.kind])))
    plain.push([`SKEP_${kind.toUpperCase()}`, join(folder, kind)]);
  return {
    plan: { ...plan, env: Object.fromEntries(plain) },
    ...(owner && { owner }),
    ...(secret.length > 0 && { secretVariablesPath: join(folder, VARIABLES_FILE) }),
  };
}

/** @returns undefined if the task's files in memory are gone */
export async function readEnvironment({
  plan,
  secretVariablesPath,
}: StoredTask): Promise<LaunchPlan["env"] | undefined> {
  if (secretVariablesPath === undefined) return plan.env;
  const text = await readFileIfExists(secretVariablesPath);
  if (text === undefined) return undefined;
  return { ...plan.env, ...(JSON.parse(text) as LaunchPlan["env"]) };
}

function variablesFile(variables: LaunchPlan["env"]): MemoryFile {
  const data = Buffer.from(JSON.stringify(variables));
  // As for the secrets themselves, the folder keeps other users out.
  return { label: "its variables", path: VARIABLES_FILE, uid: 0, gid: 0, mode: 0o444, data };
}

function pathOf({ kind, label, target }: TaskFile): string {
  const path = normalize(target);
  if (!/^(?:\/|\.\.?(?:\/|$))/.test(path)) return join(FOLDERS[kind], path);
  throw new TaskRefusedError(
    `the process engine cannot place ${label} at ${target}: use a relative target, which is found in $SKEP_${FOLDERS[kind].toUpperCase()}`,
  );
}
