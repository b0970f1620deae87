/** `volumes` of a service: `data:/var/lib/data:ro`, or a mapping. */
import { posix } from "node:path";

import { distinct, listOf, struct } from "../core/collections.js";
import {
  APPLIED_BY_DEPLOY,
  choice,
  composeOnly,
  flag,
  type Reading,
  refuse,
  type Shape,
  text,
} from "../core/shape.js";
import {
  entryOf,
  map,
  type MapNode,
  scalar,
  textOf,
  withEntries,
  type YamlNode,
} from "../core/yaml-tree.js";
import { fileMode, labels, sizeNumber } from "./values.js";

const PROPAGATIONS = ["private", "rprivate", "shared", "rshared", "slave", "rslave"] as const;

const fields = struct({
  type: choice("volume", "bind", "tmpfs", "cluster", "npipe", "image"),
  source: text,
  target: text,
  read_only: flag,
  consistency: text,
  bind: struct({
    propagation: choice(...PROPAGATIONS),
    create_host_path: flag,
    recursive: choice("enabled", "disabled", "writable", "readonly"),
    selinux: composeOnly(choice("z", "Z"), text),
  }),
  volume: struct({ nocopy: flag, subpath: text, labels }),
  tmpfs: struct({ size: sizeNumber, mode: fileMode }),
  image: struct({ subpath: text }),
});

/** Marks a bind mount in canonical form, whose source has been made absolute. */
const RELATIVE = "x-relative";

export type ServiceVolume = ReturnType<typeof fields.valueOf> & {
  /** Set by `skep deploy` if the source is a path in the project, and not a path on the hosts. */
  readonly isRelative?: boolean;
  /** Set for an absolute source that no host has: whether it is a path of the project, or does not exist. */
  readonly found?: "in-project" | "nowhere";
  /** Set for a path that is shipped: the key under which the top-level `volumes` can ask for a volume instead. */
  readonly volumeKey?: string;
  /** The project's files that each deployment brings into this volume. The paths are relative to `source`. */
  readonly settings?: {
    readonly source: string;
    readonly paths: readonly string[];
    readonly untracked: readonly string[];
  };
};

const volume: Shape<ServiceVolume> = {
  ...fields,
  expected: "volumes such as data:/var/lib/data",
  read(node, reading) {
    const input = textOf(node);
    const read = fields.read(input === undefined ? node : shortForm(node, input, reading), reading);
    if (read.kind !== "map") return read;
    if (!read.entries.has("target")) {
      reading.problems.error(node.at, `${reading.path} needs a target, the path in the container`);
    }
    const source = textOf(entryOf(read, "source"));
    if (textOf(entryOf(read, "type")) !== "bind" || source === undefined) return read;
    const isRelative = reading.dialect === "compose" && !/^[/~]/.test(source);
    return withEntries(read, {
      source: scalar(reading.resolvePath(source), read),
      ...(isRelative && { [RELATIVE]: scalar(true, read) }),
    });
  },
  valueOf: (node) => ({
    ...fields.valueOf(node),
    isRelative: entryOf(node, RELATIVE) !== undefined,
  }),
};

export const volumes = distinct(
  listOf(volume, {
    keyOf: (item) => posix.resolve("/", textOf(entryOf(item, "target")) ?? ""),
    keyOfV3: (item) => textOf(entryOf(item, "target")) ?? "",
  }),
);

/**
 * Reads `SOURCE:TARGET:OPTIONS`. A target alone is an anonymous volume, and a path as the source
 * makes a bind mount.
 */
function shortForm(node: YamlNode, input: string, reading: Reading): YamlNode {
  const parts = input.split(":");
  if (parts.length > 3 || parts.includes("")) {
    return refuse(node, reading, "SOURCE:TARGET or SOURCE:TARGET:OPTIONS");
  }
  const [source, target, options = ""] = parts.length === 1 ? [undefined, parts[0]] : parts;
  const isPath = source !== undefined && /^[./~]/.test(source);
  const entries = [
    ["type", isPath ? "bind" : "volume"],
    ...(source === undefined ? [] : [["source", source]]),
    ["target", target ?? ""],
  ] as [string, string][];
  const base = map(
    entries.map(([key, value]) => [key, scalar(value, node)] as const),
    node,
  );
  return options
    .split(",")
    .filter((option) => option !== "")
    .reduce((read, option) => withOption(read, option, reading), base);
}

function withOption(read: MapNode, option: string, reading: Reading): MapNode {
  const withIn = (name: "bind" | "volume", key: string, value: string | boolean): MapNode => {
    const before = entryOf(read, name);
    const group = before?.kind === "map" ? before : map([], read);
    return withEntries(read, { [name]: withEntries(group, { [key]: scalar(value, read) }) });
  };
  const isCompose = ["z", "Z", "cached", "delegated", "consistent"].includes(option);
  if (isCompose && reading.dialect === "compose") {
    if (option.length > 1) return withEntries(read, { consistency: scalar(option, read) });
    // The engine labels every volume so that containers can share it.
    return textOf(entryOf(read, "type")) === "bind" ? withIn("bind", "selinux", option) : read;
  }
  switch (option) {
    case "ro":
      return withEntries(read, { read_only: scalar(true, read) });
    case "rw":
      // For `skep deploy`, this says that a task writes to a file.
      return withEntries(read, {
        read_only: reading.dialect === "compose" ? scalar(false, read) : undefined,
      });
    case "nocopy":
      return withIn("volume", "nocopy", true);
    default:
      if (PROPAGATIONS.some((known) => known === option))
        return withIn("bind", "propagation", option);
      reading.problems.warn(
        read.at,
        `${reading.path}: the option ${option} is ignored${isCompose ? `: ${APPLIED_BY_DEPLOY}` : ""}`,
      );
      return read;
  }
}
