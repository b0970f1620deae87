/**
 * Reads small YAML files that people write: a mapping from known keys to a text or a list of texts.
 * Every value is text as it was written, so that a host named `0123` or `on` keeps its name. JSON is
 * YAML, too.
 */
import {
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  type Scalar,
} from "yaml";

import { InvalidArgumentError } from "./errors/cluster-error.js";
import { nearest } from "./model/similar-word.js";
import { decodeText } from "./text-file.js";
import { isNestedTooDeeply, missingQuotes } from "./yaml-problems.js";

export interface Field {
  readonly key: string;
  /** Lines are counted from 1. */
  readonly line: number;
  /** A single text for `key: text`. */
  readonly value: string | readonly string[];
}

/** Plain text that means "no value" in YAML. */
const NULL = /^(~|null)?$/i;

/**
 * @param path for messages
 * @throws InvalidArgumentError with file, line and reason
 */
export function readFields(bytes: Uint8Array, path: string, known: readonly string[]): Field[] {
  const lines = new LineCounter();
  const text = decodeText(bytes, path);
  if (isNestedTooDeeply(text)) throw new InvalidArgumentError(`${path} is nested too deeply`);
  const document = parseDocument(text, {
    schema: "failsafe",
    lineCounter: lines,
    logLevel: "error", // a second document is an error
    prettyErrors: false,
    uniqueKeys: false,
  });
  const lineAt = (offset = 0): number => Math.max(1, lines.linePos(offset).line);
  const textAt = (line: number): string => text.split("\n")[line - 1] ?? "";
  const [error] = document.errors;
  if (error !== undefined) {
    const line = lineAt(error.pos[0]);
    // A no-break space that was copied from a web page looks like a normal space.
    const isOdd = textAt(line).includes("\u00a0");
    const hint = isOdd ? " (replace the no-break space by a normal one)" : "";
    throw problem(path, line, missingQuotes(textAt(line)) ?? error.message + hint);
  }
  const root: Node | null = document.contents;
  if (root === null || (isScalar(root) && isNull(root))) return [];
  if (!("items" in root) || isSeq(root)) {
    const [example = "key"] = known;
    throw problem(path, lineAt(root.range?.[0]), `expected lines such as "${example}: value"`);
  }
  const fields = new Map<string, Field>();
  for (const { key, value } of root.items as Pair<Node, Node | null>[]) {
    const line = lineAt(key.range?.[0]);
    const name = isScalar(key) ? String(key.value) : "";
    if (!known.includes(name)) throw problem(path, line, unknownKey(name, known));
    const before = fields.get(name);
    if (before !== undefined)
      throw problem(path, line, `${name} is already set on line ${before.line}`);
    const read = valueOf(value);
    if (read === undefined) {
      const cause = missingQuotes(textAt(line)) ?? `${name} needs a value, or a list of values`;
      throw problem(path, line, cause);
    }
    fields.set(name, { key: name, line, value: read });
  }
  return [...fields.values()];
}

/** An error in the file; the message starts as a compiler's does. */
export function problem(path: string, line: number, reason: string): InvalidArgumentError {
  return new InvalidArgumentError(`${path}:${line}: ${reason}`);
}

function valueOf(node: Node | null): string | readonly string[] | undefined {
  if (isSeq(node)) {
    const texts = node.items.map((item) => textOf(item as Node));
    return texts.every((text) => text !== undefined) ? texts : undefined;
  }
  return textOf(node);
}

function textOf(node: Node | null): string | undefined {
  return isScalar(node) && !isNull(node) ? String(node.value) : undefined;
}

function isNull({ type, value }: Scalar): boolean {
  return value === null || (type === "PLAIN" && typeof value === "string" && NULL.test(value));
}

function unknownKey(name: string, known: readonly string[]): string {
  // The user may have spelled the key like a flag, or like a key of another kind of file.
  const usual = name
    .replace(/^-+/, "")
    .replaceAll(/([a-z])([A-Z])/g, "$1-$2")
    .replaceAll(/[_\s]/g, "-")
    .toLowerCase();
  const similar = nearest(usual, known);
  const advice =
    similar === undefined ? `the keys are ${known.join(", ")}` : `did you mean ${similar}?`;
  return `unknown key "${name}": ${advice}`;
}
