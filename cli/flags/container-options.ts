/** Applies options that are written as for `docker run` to a task template, for flags and Compose files. */
import type { Mount } from "../../shared/docker-api/mount.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { GPU } from "../../shared/model/cdi-devices.js";
import {
  type ContainerOptions,
  containerOptions,
  optionProblem,
  targetAndOptions,
  withOptionLabels,
} from "../../shared/model/container-options.js";
import { OPTION } from "../../shared/model/settings/table/option.js";
import { BadValueError } from "../errors.js";
import { omitUndefined } from "../omit-undefined.js";
import { parseBytes } from "./amounts.js";
import { labelText } from "./settings.js";

/** @throws BadValueError */
export function checkOption(name: keyof ContainerOptions, value: string | string[]): void {
  const problem = optionProblem(name, value);
  if (problem !== undefined) throw new BadValueError(problem);
}

/** Engines also accept `apparmor:unconfined`, and `no-new-privileges` alone. */
export function canonicalSecurityOption(input: string): string {
  return input === "no-new-privileges" ? `${input}=true` : input.replace(/^([\w-]+):/, "$1=");
}

/** The file that `seccomp=FILE` names. */
export function seccompFile(option: string): string | undefined {
  return /^seccomp=(?!unconfined$|builtin$|\{)(.+)$/.exec(option)?.[1];
}

/**
 * Replaces the file of `seccomp=FILE` by its content, because other hosts do not have it.
 * @throws BadValueError
 */
export function withSeccompProfile(option: string, readText: (path: string) => string): string {
  const path = seccompFile(option);
  if (path === undefined) return option;
  try {
    return `seccomp=${JSON.stringify(JSON.parse(readText(path)))}`;
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw new BadValueError(`the seccomp profile ${path} is not JSON`, { cause });
  }
}

/** The options that flags, or the keys of a service, give with one value each. */
export function plainOptions(
  values: Readonly<Record<string, unknown>>,
  by: "flag" | "key",
): ContainerOptions {
  const plain = OPTION.settings.filter(({ hasOwnNotation }) => !hasOwnNotation);
  return Object.fromEntries(plain.map((one) => [one.id, labelText(one, values[one[by] ?? ""])]));
}

/** `gpus` may also be a number, which is reserved. An empty value, and 0 GPUs, remove an option. */
export function withOptions(task: TaskSpec, changes: ContainerOptions): TaskSpec {
  const { gpus, tmpfs } = changes;
  const { ContainerSpec: container = {} } = task;
  const count = Number(gpus);
  const mounts = (tmpfs ?? []).flatMap((entry) => tmpfsMount(entry) ?? []);
  const Labels = withOptionLabels(container.Labels, {
    ...changes,
    gpus: count > 0 ? "reserved" : count === 0 ? "" : gpus,
    tmpfs: tmpfs?.filter((entry) => tmpfsMount(entry) === undefined),
  });
  const ContainerSpec = {
    ...container,
    ...((container.Labels !== undefined || Object.keys(Labels).length > 0) && { Labels }),
    ...(mounts.length > 0 && { Mounts: [...(container.Mounts ?? []), ...mounts] }),
  };
  const wasReserved = containerOptions(container).gpus === "reserved";
  const isReservationChanged = count > 0 || (gpus !== undefined && wasReserved);
  return { ...(isReservationChanged ? withGpus(task, count) : task), ContainerSpec };
}

function withGpus(task: TaskSpec, count: number): TaskSpec {
  const { Reservations } = task.Resources ?? {};
  const GenericResources = [
    ...(Reservations?.GenericResources ?? []).filter(
      (one) => one.DiscreteResourceSpec?.Kind !== GPU,
    ),
    ...(count > 0 ? [{ DiscreteResourceSpec: { Kind: GPU, Value: count } }] : []),
  ];
  return {
    ...task,
    Resources: { ...task.Resources, Reservations: { ...Reservations, GenericResources } },
  };
}

/** These are a mount's defaults, or fields that every Docker client knows. */
const MOUNT_OPTION = /^(|ro|rw|noexec|nosuid|nodev|size=\d+[kmg]?|mode=[0-7]{3,4})$/i;

/** Swarm's own mount, if it means exactly the same. */
function tmpfsMount(entry: string): Mount | undefined {
  const [Target, text] = targetAndOptions(entry);
  const options = text.split(",");
  if (!options.every((option) => MOUNT_OPTION.test(option))) return undefined;
  const { size, mode } = Object.fromEntries(options.map((option) => option.split("="))) as Record<
    string,
    string
  >;
  return omitUndefined({
    Type: "tmpfs" as const,
    Target,
    ReadOnly: options.includes("ro") ? true : undefined,
    TmpfsOptions: omitUndefined({
      SizeBytes: size === undefined ? undefined : parseBytes(size),
      Mode: mode === undefined ? undefined : Number.parseInt(mode, 8),
    }),
  });
}
