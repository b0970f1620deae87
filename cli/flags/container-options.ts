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
  return Object.fromEntries(
    plain.map((setting) => [setting.id, labelText(setting, values[setting[by] ?? ""])]),
  );
}

/** `gpus` may also be a number, which is reserved. An empty value, and 0 GPUs, remove an option. */
export function withOptions(task: TaskSpec, changes: ContainerOptions): TaskSpec {
  const { gpus, tmpfs } = changes;
  const { ContainerSpec: container = {} } = task;
  const count = Number(gpus);
  const mounts = (tmpfs ?? [])
    .map((entry) => tmpfsMount(entry))
    .filter((mount) => mount !== undefined);
  const labels = withOptionLabels(container.Labels, {
    ...changes,
    gpus: gpusLabel(gpus),
    tmpfs: tmpfs?.filter((entry) => tmpfsMount(entry) === undefined),
  });
  const edited = {
    ...container,
    ...((container.Labels !== undefined || Object.keys(labels).length > 0) && { Labels: labels }),
    ...(mounts.length > 0 && { Mounts: [...(container.Mounts ?? []), ...mounts] }),
  };
  const wasReserved = containerOptions(container).gpus === "reserved";
  const isReservationChanged = count > 0 || (gpus !== undefined && wasReserved);
  return { ...(isReservationChanged ? withGpus(task, count) : task), ContainerSpec: edited };
}

/** A number of GPUs is stored as a reservation, so the label only says that there is one. */
function gpusLabel(gpus: string | undefined): string | undefined {
  const count = Number(gpus);
  if (count > 0) return "reserved";
  return count === 0 ? "" : gpus;
}

function withGpus(task: TaskSpec, count: number): TaskSpec {
  const { Reservations } = task.Resources ?? {};
  const resources = [
    ...(Reservations?.GenericResources ?? []).filter(
      (resource) => resource.DiscreteResourceSpec?.Kind !== GPU,
    ),
    ...(count > 0 ? [{ DiscreteResourceSpec: { Kind: GPU, Value: count } }] : []),
  ];
  return {
    ...task,
    Resources: {
      ...task.Resources,
      Reservations: { ...Reservations, GenericResources: resources },
    },
  };
}

/** These are a mount's defaults, or fields that every Docker client knows. */
const MOUNT_OPTION = /^(|ro|rw|noexec|nosuid|nodev|size=\d+[kmg]?|mode=[0-7]{3,4})$/i;

/** Converts a tmpfs option to a mount of Docker's API, if that mount means exactly the same. */
function tmpfsMount(entry: string): Mount | undefined {
  const [target, text] = targetAndOptions(entry);
  const options = text.split(",");
  if (!options.every((option) => MOUNT_OPTION.test(option))) return undefined;
  const { size, mode } = Object.fromEntries(options.map((option) => option.split("="))) as Record<
    string,
    string
  >;
  return omitUndefined({
    Type: "tmpfs" as const,
    Target: target,
    ReadOnly: options.includes("ro") ? true : undefined,
    TmpfsOptions: omitUndefined({
      SizeBytes: size === undefined ? undefined : parseBytes(size),
      Mode: mode === undefined ? undefined : Number.parseInt(mode, 8),
    }),
  });
}
