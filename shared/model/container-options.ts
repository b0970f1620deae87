/**
 * The options of containers that Swarm's specs lack. They are labels of the container, because
 * Docker's clients drop unknown fields of a spec: an update would remove them.
 */
import type { ContainerSpec } from "../docker-api/container-spec.js";
import { isCdiName } from "./cdi-devices.js";

const PREFIX = "skep.option.";

interface Syntax {
  /** Of the value, or of each item of a list. */
  readonly expected: string;
  readonly accepts: (text: string) => boolean;
}

function matching(pattern: RegExp, expected: string): Syntax {
  return { expected, accepts: (text) => pattern.test(text) };
}

function oneOf(...words: readonly string[]): Syntax {
  return { expected: words.join(" or "), accepts: (text) => words.includes(text) };
}

const VALUES = {
  /** `reserved`: those that the task has as generic resources. */
  gpus: oneOf("all", "reserved"),
  ipc: oneOf("host", "private", "shareable", "none"),
  pid: oneOf("host"),
  platform: matching(/^\w+\/[\w-]+(\/[\w.]+)?$/, "a platform such as linux/arm64"),
  privileged: oneOf("true"),
  pull: oneOf("always", "missing", "never"),
  runtime: matching(/^\w[\w.-]*$/, "the name of a runtime"),
  "shm-size": matching(/^[1-9]\d{0,14}$/, "a number of bytes"),
};

const HOST_DEVICE = /^\/[^:]+(:\/[^:]+)?(:[rwm]{1,3})?$/;
const SECURITY_OPTION =
  /^(no-new-privileges=(true|false)|apparmor=.+|seccomp=(unconfined|builtin|\{.*\})|label=(disable|(user|role|type|level|filetype):.+)|systempaths=unconfined)$/;

/** Engines also take flags such as `bind`, with which the mount would no longer be a tmpfs. */
const TMPFS_OPTION =
  /^(|defaults|r[ow]|a?sync|(no)?(exec|suid|dev|(dir|rel|strict)?atime)|(size|mode|[ug]id|nr_inodes|nr_blocks)=\d+[kmg%]?)$/i;

/** Their labels are JSON arrays. */
const LISTS = {
  devices: {
    expected: "/dev/NAME[:TARGET][:rwm], or a CDI name such as vendor.com/class=name",
    accepts: (text) => HOST_DEVICE.test(text) || isCdiName(text),
  },
  "security-opt": matching(
    SECURITY_OPTION,
    "no-new-privileges, apparmor=PROFILE, seccomp=PROFILE, label=OPTION or systempaths=unconfined",
  ),
  /** An entry without a bind mount at its target has no effect. */
  selinux: matching(/^\/[^:]*:[zZ]$/, "TARGET:z or TARGET:Z"),
  tmpfs: {
    expected: "/PATH[:OPTIONS], with options such as ro, exec, size, mode, uid and gid",
    accepts: (text) => {
      const [target, options] = targetAndOptions(text);
      return /^\/./.test(target) && options.split(",").every((one) => TMPFS_OPTION.test(one));
    },
  },
} satisfies Record<string, Syntax>;

/** The values are written as for `docker run`. */
export type ContainerOptions = {
  readonly [Name in keyof typeof VALUES]?: string | undefined;
} & { readonly [Name in keyof typeof LISTS]?: readonly string[] | undefined };

type Labelled = Pick<ContainerSpec, "Labels">;

/** Invalid labels are left out. Only a leader of an earlier release stores them, and agents refuse them. */
export function containerOptions(container: Labelled = {}): ContainerOptions {
  const valid = entriesOf(container).filter((entry) => optionProblem(...entry) === undefined);
  return Object.fromEntries(valid);
}

export function containerOptionsProblem(container: Labelled = {}): string | undefined {
  for (const [name, value] of entriesOf(container)) {
    const problem = optionProblem(name, value);
    if (problem !== undefined) return `invalid container label ${PREFIX}${name}: ${problem}`;
  }
  return undefined;
}

/** @returns a phrase that follows the option's name */
export function optionProblem(name: string, value: unknown): string | undefined {
  const syntaxes: Readonly<Record<string, Syntax>> = { ...VALUES, ...LISTS };
  const syntax = Object.hasOwn(syntaxes, name) ? syntaxes[name] : undefined;
  if (syntax === undefined) return "this release of Skep has no such option";
  const items: unknown = Object.hasOwn(LISTS, name) ? value : [value];
  if (!Array.isArray(items)) return 'must be a list in JSON, such as ["a","b"]';
  const wrong: unknown = items.find((item) => typeof item !== "string" || !syntax.accepts(item));
  if (wrong === undefined) return undefined;
  return `must be ${syntax.expected}, not ${JSON.stringify(wrong)}`;
}

/** `labels` with the options that `changes` has; an empty value removes one. */
export function withOptionLabels(
  labels: Labelled["Labels"],
  changes: ContainerOptions,
): Record<string, string> {
  const result = new Map(Object.entries(labels ?? {}));
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) continue;
    if (value.length === 0) result.delete(PREFIX + name);
    else result.set(PREFIX + name, typeof value === "string" ? value : JSON.stringify(value));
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
  const device = options.devices?.find((one) => !isCdiName(one));
  if (device !== undefined) return `device=${device}`;
  return options["security-opt"]?.find((one) => one === "systempaths=unconfined");
}

/** Splits an entry of `tmpfs` or `selinux`. */
export function targetAndOptions(entry: string): [target: string, options: string] {
  const [target = "", ...options] = entry.split(":");
  return [target, options.join(":")];
}

function entriesOf({ Labels = {} }: Labelled): [name: string, value: unknown][] {
  return Object.entries(Labels)
    .filter(([label]) => label.startsWith(PREFIX))
    .map(([label, text]) => {
      const name = label.slice(PREFIX.length);
      return [name, Object.hasOwn(LISTS, name) ? parseJson(text) : text];
    });
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
