/** Shapes of the keys that become container options, which check values as the manager does. */
import { type ContainerOptions, optionProblem } from "../../../shared/model/container-options.js";
import { canonicalSecurityOption, seccompFile } from "../../flags/container-options.js";
import { distinct, listOf, struct } from "../core/collections.js";
import {
  anything,
  choice,
  count,
  ignored,
  plain,
  type Reading,
  type Shape,
  text,
  textOrNumber,
  withShortForm,
} from "../core/shape.js";
import { entryOf, list, map, scalar, textOf, type YamlNode } from "../core/yaml-tree.js";
import { textBefore, texts } from "./values.js";

type Convert = (value: string, reading: Reading) => string;

function checked(
  name: keyof ContainerOptions,
  form: "value" | "item",
  convert: Convert = (value) => value,
): Shape<string> {
  return {
    ...text,
    read(node, reading) {
      const given = text.read(node, reading);
      if (given.kind !== "scalar" || typeof given.value !== "string") return given;
      if (reading.keepsVariables && given.value.includes("$")) return given;
      const value = convert(given.value, reading);
      // Two values are not checked here: the empty value of an unset variable, and a seccomp
      // profile, which is read later.
      const isUnchecked = (form === "value" && value === "") || seccompFile(value) !== undefined;
      const problem = isUnchecked
        ? undefined
        : optionProblem(name, form === "item" ? [value] : value);
      if (problem !== undefined) reading.problems.error(node.at, `${reading.path} ${problem}`);
      return scalar(value, node);
    },
  };
}

export function option(name: keyof ContainerOptions): Shape<string> {
  return checked(name, "value");
}

export const devices = distinct(
  listOf(
    withShortForm(checked("devices", "item"), "devices such as /dev/fuse", (node) => {
      if (node.kind !== "map") return scalar(textOf(node) ?? null, node);
      const [source, target, permissions] = ["source", "target", "permissions"].map((key) =>
        textOf(entryOf(node, key)),
      );
      // Compose prints a CDI device with a target and permissions, too.
      const parts = source?.startsWith("/") === true ? [source, target, permissions] : [source];
      return scalar(parts.filter(Boolean).join(":"), node);
    }),
    {
      keyOf: (item) =>
        textOf(item)
          ?.replace(/^[^:]*:(?=\/)/, "")
          .split(":")[0] ?? "",
    },
  ),
);

export const securityOptions = listOf(
  checked("security-opt", "item", (given, reading) => {
    const value = canonicalSecurityOption(given);
    const file = seccompFile(value);
    return file === undefined ? value : `seccomp=${reading.resolvePath(file)}`;
  }),
);

export const tmpfs = withShortForm(
  distinct(listOf(checked("tmpfs", "item"), { keyOf: textBefore("=") })),
  "a path or a list of paths",
  (node) => (textOf(node) === undefined ? undefined : list([node], node)),
);

const PULL_POLICY = /^(always|never|missing|if_not_present|build|refresh|daily|weekly|every_\w+)$/;

export const pullPolicy = plain(
  "always, never, missing, build, daily, weekly or every_DURATION",
  (value) => (typeof value === "string" && PULL_POLICY.test(value) ? value : undefined),
);

export const networkMode = choice("host", "none", "bridge", "default");

/** Without `count` and `device_ids`, a request is for all devices. */
export const deviceRequests = listOf(
  struct({
    capabilities: texts,
    count: {
      ...count,
      expected: "a number or all",
      read: (node, reading): YamlNode =>
        ["all", "-1"].includes(textOf(node) ?? "") ? scalar(-1, node) : count.read(node, reading),
    } satisfies Shape<number>,
    device_ids: listOf(textOrNumber),
    driver: text,
    options: ignored("the host's CDI specification configures its devices", anything),
  }),
);

export const gpus = withShortForm(deviceRequests, "all, or a list of requests", (node) =>
  textOf(node) === "all" ? list([map([], node)], node) : undefined,
);
