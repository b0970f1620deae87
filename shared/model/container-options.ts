/**
 * The options of containers that Swarm's specs lack. They are labels of the container, because
 * Docker's clients drop unknown fields of a spec: an update would remove them.
 */
import type { ContainerSpec } from "../docker-api/container-spec.js";
import { isCdiName } from "./cdi-devices.js";
import { valueProblem } from "./settings/setting.js";
import { OPTION } from "./settings/table/option.js";

type Values = ReturnType<typeof OPTION.read>;

/** The values are written as for `docker run`. */
export type ContainerOptions = {
  readonly [Name in keyof Values]?:
    | (NonNullable<Values[Name]> extends string ? string : readonly string[])
    | undefined;
};

type Labelled = Pick<ContainerSpec, "Labels">;

/** Invalid labels are left out. Only a leader of an earlier release stores them, and agents refuse them. */
export function containerOptions({ Labels }: Labelled = {}): ContainerOptions {
  return OPTION.read(Labels);
}

/**
 * Checks the options for an agent, whose managers may be of another release. Agents do not load the
 * rest of the table of settings.
 */
export function containerOptionsProblem({ Labels = {} }: Labelled = {}): string | undefined {
  for (const label of Object.keys(Labels)) {
    if (!label.startsWith(`${OPTION.labelPrefix}.`)) continue;
    const setting = OPTION.settings.find((known) => known.label === label);
    const problem = setting
      ? valueProblem(setting, Labels[label])
      : "this release of Skep has no such option";
    if (problem !== undefined) return `invalid container label ${label}: ${problem}`;
  }
  return undefined;
}

/** @returns a phrase that follows the option's name */
export function optionProblem(
  name: keyof ContainerOptions,
  value: string | readonly string[],
): string | undefined {
  return valueProblem(OPTION.rows[name], labelText(value));
}

/** `labels` with the options that `changes` has; an empty value removes one. */
export function withOptionLabels(
  labels: Labelled["Labels"],
  changes: ContainerOptions,
): Record<string, string> {
  const result = new Map(Object.entries(labels ?? {}));
  const values: Readonly<Record<string, string | readonly string[] | undefined>> = changes;
  for (const { id, label } of OPTION.settings) {
    const value = values[id];
    if (value?.length === 0) result.delete(label);
    else if (value !== undefined) result.set(label, labelText(value));
  }
  return Object.fromEntries(result);
}

/**
 * The option that gives a task as much power over its host as `privileged`, and so needs the host's
 * consent. A device may be a disk, and the host's IPC namespace has the secrets of all tasks.
 */
export function privilegedOption(options: ContainerOptions): string | undefined {
  if (options.privileged !== undefined) return "privileged";
  if (options.pid === "host") return "pid=host";
  if (options.ipc === "host") return "ipc=host";
  const device = options.devices?.find((name) => !isCdiName(name));
  if (device !== undefined) return `device=${device}`;
  return options["security-opt"]?.find((option) => option === "systempaths=unconfined");
}

/** Splits an entry of `tmpfs` or `selinux`. */
export function targetAndOptions(entry: string): [target: string, options: string] {
  const [target = "", ...options] = entry.split(":");
  return [target, options.join(":")];
}

function labelText(value: string | readonly string[]): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
