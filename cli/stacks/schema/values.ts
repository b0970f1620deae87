/** Shapes of the values that flags of `service create` have too: amounts, commands, labels. */
import { constants } from "node:os";

import { goDuration } from "../../../shared/core/time.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { parseBytes, parseDuration, parseNanoCpus } from "../../flags/amounts.js";
import { shellWords } from "../../flags/shell-words.js";
import { listOf, mapOf, pairs, replacedList } from "../core/collections.js";
import { type CommandWords, commandWords } from "../core/command-words.js";
import {
  forCompose,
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

const HOURS = { d: 24, w: 7 * 24 };

/** Compose also knows days and weeks. */
function inGoUnits(input: string): string {
  return input.replaceAll(
    /(?<![\d.])(\d+(?:\.\d+)?)([dw])(?![a-z])/g,
    (_, amount: string, unit: "d" | "w") => `${Number(amount) * HOURS[unit]}h`,
  );
}

/** A duration is written in Go's notation: `90s` becomes `1m30s`. */
export const duration = mergedInV3(
  parsed("a duration such as 10s or 1m30s", (input) => goDuration(parseDuration(inGoUnits(input)))),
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

/** A variable whose value is null takes the value of the caller's environment. */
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

/** The key of an item such as `NAME=value`. */
export function textBefore(separator: string): (item: YamlNode) => string {
  return (item) => textOf(item)?.split(separator)[0] ?? "";
}

const wordList = replacedList(text);

/**
 * A command is a line such as `sh -c 'a b'` or a list of words. Null selects the image's command.
 */
export const command = forCompose(
  commandShape(commandWords),
  commandShape((line) => ({ words: shellWords(line) })),
);

function commandShape(split: (line: string) => CommandWords): Shape<readonly string[] | null> {
  return {
    ...nullable(wordList),
    merge: (base, over, rules) => (rules === "v3" && isEmptyCommand(over) ? base : over),
    read(node, reading) {
      const line = scalarValue(node);
      if (line === null) return node;
      if (typeof line !== "string") return wordList.read(node, reading);
      try {
        const { words, operator } = split(line);
        const difference =
          operator &&
          `ends it at ${operator}. Skep passes the rest as arguments: for a shell, write sh -c "…"`;
        return list(
          words.map((word) => scalar(word, node)),
          { ...node, difference },
        );
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        return refuse(node, reading, `a command (${error.message})`);
      }
    },
  };
}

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

const hosts = listOf(text);

/** `name:address` or `name=address`; the address may be in brackets. */
export const extraHosts: typeof hosts = {
  ...hosts,
  expected: "a mapping or a list of NAME:ADDRESS",
  read(node, reading) {
    if (node.kind === "scalar") return refuse(node, reading, extraHosts.expected);
    const entries: (readonly [string, YamlNode])[] =
      node.kind === "list"
        ? node.items.map((item) => [textOf(item) ?? "", item] as const)
        : [...node.entries].flatMap(([name, value]) =>
            (value.kind === "list" ? value.items : [value]).map(
              (address) => [`${name}:${textOf(address) ?? ""}`, address] as const,
            ),
          );
    const items = entries.map(([line, item]) => {
      const [, name, address] = /^([^:=]+)[:=]\[?(.+?)\]?$/.exec(line) ?? [];
      if (name === undefined) return refuse(item, reading, "text such as db:10.0.0.1");
      return scalar(`${name}:${address ?? ""}`, item);
    });
    return list(items, node);
  },
};
