/** Shapes of the values that flags of `service create` have too: amounts, commands, labels. */
import { constants } from "node:os";

import { goDuration } from "../../../shared/core/time.js";
import { BadValueError } from "../../errors.js";
import { parseBytes, parseDuration, parseNanoCpus } from "../../flags/amounts.js";
import { shellWords } from "../../flags/shell-words.js";
import { listOf, mapOf, pairs, replacedList } from "../core/collections.js";
import {
  mergedInV3,
  nullable,
  parsed,
  plain,
  refuse,
  type Shape,
  text,
  withShortForm,
} from "../core/shape.js";
import { list, map, scalar, textOf, type YamlNode } from "../core/yaml-tree.js";

/** A duration is written in Go's notation: `90s` becomes `1m30s`. */
export const duration = mergedInV3(
  parsed("a duration such as 10s or 1m30s", (input) => goDuration(parseDuration(input))),
  (base, over) => (textOf(over) === "0s" ? base : over),
);

/** A size is written in bytes: `1k` becomes `1024`. */
export const size = parsed("a size such as 64m or 1.5g", (input) => String(parseBytes(input)));

export const sizeNumber: Shape<number> = {
  ...plain("a size", (value) => (typeof value === "number" ? value : undefined)),
  expected: size.expected,
  read(node, reading) {
    const found = size.read(node, reading);
    const bytes = Number(textOf(found));
    return Number.isFinite(bytes) ? scalar(bytes, found) : found;
  },
};

export const cpus = parsed("a number of CPUs such as 0.5", (input) => {
  parseNanoCpus(input);
  return input;
});

/** Permission bits. Text is octal, as are numbers with a leading zero. */
export const fileMode = plain("an octal file mode such as 0440", (value) => {
  if (typeof value === "number") return value;
  return typeof value === "string" && /^(0o?)?[0-7]{1,4}$/.test(value)
    ? Number.parseInt(value.replace("o", ""), 8)
    : undefined;
});

const SIGNALS = new Set([...Object.keys(constants.signals), "SIGPWR", "SIGSTKFLT"]);
const REAL_TIME_SIGNAL = /^SIGRTM(IN(\+\d+)?|AX(-\d+)?)$/;

/** A signal is given by name, with or without `SIG`, or by number. */
export const signal: Shape<string> = plain("a signal such as SIGTERM", (value) => {
  const given = String(value);
  const name = `SIG${given.toUpperCase().replace(/^SIG/, "")}`;
  const isSignal = /^\d+$/.test(given) || SIGNALS.has(name) || REAL_TIME_SIGNAL.test(name);
  return isSignal ? given : undefined;
});

const labelValue = mergedInV3(
  plain("text", (value) => (value === null ? "" : String(value))),
  (_base, over) => over,
);
const variableValue = plain<string | null>("text", (value) =>
  value === null ? null : String(value),
);

export const labels = pairs(labelValue);

/** Null takes the value of the caller's environment. */
export const environment = pairs(variableValue);

export const driverOptions = mapOf(labelValue);

export const texts = listOf(text);

/** A single text is a list of one. */
export const textOrTexts: Shape<readonly string[]> = withShortForm(
  texts,
  "text or a list of text",
  (node) => (typeof scalarValue(node) === "string" ? list([node], node) : undefined),
  () => true,
);

const commandWords = replacedList(text);

/** `sh -c 'a b'`, or a list of words. Null is the image's own command. */
export const command: Shape<readonly string[] | null> = {
  ...nullable(commandWords),
  merge: (base, over, rules) => (rules === "v3" && isEmptyCommand(over) ? base : over),
  read(node, reading) {
    const line = scalarValue(node);
    if (line === null) return node;
    if (typeof line !== "string") return commandWords.read(node, reading);
    try {
      return list(
        shellWords(line).map((word) => scalar(word, node)),
        node,
      );
    } catch (error) {
      if (!(error instanceof BadValueError)) throw error;
      return refuse(node, reading, `a command (${error.message})`);
    }
  },
};

function isEmptyCommand(node: YamlNode): boolean {
  return node.kind !== "list" || node.items.length === 0;
}

function scalarValue(node: YamlNode): unknown {
  return node.kind === "scalar" ? node.value : undefined;
}

/** Names in a list, or a mapping from names to their settings. */
export function namesOrMap<T>(value: Shape<T>): Shape<ReadonlyMap<string, T | null>> {
  return withShortForm(mapOf(nullable(value)), "a list of names or a mapping", (node, reading) => {
    if (node.kind !== "list") return undefined;
    return map(
      node.items.map((item) => {
        if (item.kind !== "scalar") refuse(item, reading, "text");
        return [textOf(item) ?? "", scalar(null, item)] as const;
      }),
      node,
    );
  });
}
