/**
 * The secrets and configs that the managers have sent for this node's tasks. They are never stored,
 * and kept only while a task needs them.
 */
import type { TaskDependencies, TaskTemplate } from "../../../shared/model/assignment.js";
import type { ConfigId, SecretId } from "../../../shared/model/ids.js";
import type { Config, Secret } from "../../../shared/model/secret.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";

export interface KnownDependencies {
  readonly secrets: ReadonlyMap<SecretId, Secret>;
  readonly configs: ReadonlyMap<ConfigId, Config>;
}

export const NO_DEPENDENCIES: KnownDependencies = { secrets: new Map(), configs: new Map() };

export function addDependencies(
  known: KnownDependencies,
  { secrets = [], configs = [] }: Partial<TaskDependencies>,
): KnownDependencies {
  if (secrets.length + configs.length === 0) return known;
  return {
    secrets: new Map([...known.secrets, ...secrets.map((secret) => [secret.id, secret] as const)]),
    configs: new Map([...known.configs, ...configs.map((config) => [config.id, config] as const)]),
  };
}

/**
 * Returns the task's secrets and configs, as far as they are known.
 * @returns undefined if the task needs none, or should not run
 */
export function dependenciesOf(
  task: Task,
  template: TaskTemplate | undefined,
  known: KnownDependencies,
): TaskDependencies | undefined {
  const { Secrets = [], Configs = [] } = template?.template.ContainerSpec ?? {};
  if (!shouldRun(task.desired) || Secrets.length + Configs.length === 0) return undefined;
  return {
    secrets: Secrets.map(({ SecretID: id }) => known.secrets.get(id as SecretId)).filter(
      (secret) => secret !== undefined,
    ),
    configs: Configs.map(({ ConfigID: id }) => known.configs.get(id as ConfigId)).filter(
      (config) => config !== undefined,
    ),
  };
}

/** Whether a task that may have to be started lacks a dependency. */
export function isIncomplete(
  task: Task,
  template: TaskTemplate | undefined,
  found: TaskDependencies | undefined,
): boolean {
  if (found === undefined || isTerminal(task.status.state)) return false;
  const { Secrets = [], Configs = [] } = template?.template.ContainerSpec ?? {};
  return found.secrets.length < Secrets.length || found.configs.length < Configs.length;
}

/** Builds the index of the dependencies that tasks still need, which drops all others. */
export function onlyDependencies(
  needed: Iterable<TaskDependencies | undefined>,
): KnownDependencies {
  const all = [...needed].filter((item) => item !== undefined);
  return addDependencies(NO_DEPENDENCIES, {
    secrets: all.flatMap((dependencies) => dependencies.secrets),
    configs: all.flatMap((dependencies) => dependencies.configs),
  });
}
