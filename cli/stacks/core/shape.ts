/**
 * A shape describes what a value of a Compose file may look like. The messages for wrong values,
 * the canonical form, the merging of files and the TypeScript type all follow from it.
 */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Problems } from "./problems.js";
import { type Plain, scalar, textOf, type YamlNode } from "./yaml-tree.js";

/**
 * Says how the values of several files merge. `specification` follows today's Compose
 * specification, and `v3` follows what `docker stack` does with files of format v3. `compose` is
 * like `specification`, but also merges the keys that only `skep deploy` applies.
 */
export type MergeRules = "specification" | "v3" | "compose";

/**
 * Which command reads the files: `skep stack deploy` reads them as `docker stack` does, and `skep
 * deploy` as Compose does.
 */
export type Dialect = "stack" | "compose";

export interface Shape<T> {
  /** What a message says was expected, such as `a whole number`. */
  readonly expected: string;
  /** The reason why the key has no effect. The key is still read, and a warning names it. */
  readonly ignored?: string;
  /** Set if the key is ignored in this dialect only. */
  readonly ignoredIn?: Dialect;
  /** The keys of a mapping, or of the items of a collection. The manual lists them. */
  readonly keys?: Readonly<Record<string, Shape<unknown>>> | undefined;
  /**
   * Returns the canonical form, in which each meaning has one spelling. A value that does not fit
   * is reported and returned unchanged.
   */
  read(node: YamlNode, reading: Reading): YamlNode;
  /** Merges two values in canonical form; `over` is from the later file. */
  merge(base: YamlNode, over: YamlNode, rules: MergeRules): YamlNode;
  /** @param node in canonical form */
  valueOf(node: YamlNode): T;
}

export type ValueOf<S> = S extends Shape<infer T> ? T : never;

/** Where a value is, and what reading it needs. */
export interface Reading {
  /** The keys that lead to the value, such as `services.web.ports`. */
  readonly path: string;
  readonly problems: Problems;
  readonly dialect: Dialect;
  /** Whether variables are left unreplaced. Text with a `$` then fits every shape. */
  readonly keepsVariables: boolean;
  /** Makes a path of the file absolute; `~` is the home directory. */
  resolvePath(path: string): string;
}

export function inside(reading: Reading, key: string): Reading {
  return { ...reading, path: reading.path === "" ? key : `${reading.path}.${key}` };
}

/**
 * Reports that `node` is not what was expected.
 * @param acceptsText whether a text would do, for the advice to quote a number or a boolean
 */
export function refuse(
  node: YamlNode,
  reading: Reading,
  expected: string,
  acceptsText?: (text: string) => boolean,
): YamlNode {
  const { path, problems, keepsVariables } = reading;
  if (keepsVariables && textOf(node)?.includes("$") === true) return node;
  const hint =
    node.kind === "scalar" &&
    /^(number|boolean)$/.test(typeof node.value) &&
    acceptsText?.(String(node.value)) === true
      ? ` (write "${String(node.value)}" with quotes)`
      : "";
  const subject = path === "" ? "a Compose file" : path;
  problems.error(node.at, `${subject} must be ${expected}, not ${described(node)}${hint}`);
  return node;
}

/** An error shows this many characters of a wrong text, which is enough to find it. */
const SHOWN_MAX = 60;

function described(node: YamlNode): string {
  if (node.kind === "list") return "a list";
  if (node.kind === "map") return "a mapping";
  if (node.value === null) return "empty";
  if (typeof node.value !== "string") return String(node.value);
  const { written } = node.at;
  // The value of a variable may be a password.
  const isReplaced = written !== undefined && written !== node.value && node.value !== "";
  return isReplaced ? `the value of ${quoted(written)}` : quoted(node.value);
}

function quoted(value: string): string {
  return `"${value.length > SHOWN_MAX ? `${value.slice(0, SHOWN_MAX)}…` : value}"`;
}

/** Go's zero values, which in format v3 count as absent. */
const ZERO: readonly Plain[] = [null, false, ""];

function isZero(node: YamlNode): boolean {
  return node.kind === "scalar" && ZERO.includes(node.value);
}

/** A single value; a later file replaces it. */
export function plain<T extends Plain>(
  expected: string,
  convert: (value: Plain) => T | undefined,
): Shape<T> {
  return {
    expected,
    read(node, reading) {
      const value = node.kind === "scalar" ? convert(node.value) : undefined;
      if (value !== undefined) return scalar(value, node);
      return refuse(node, reading, expected, (asText) => convert(asText) !== undefined);
    },
    merge: (base, over, rules) => (rules === "v3" && isZero(over) ? base : over),
    // Canonical, hence of the type that `convert` returns.
    valueOf: (node) => (node.kind === "scalar" ? node.value : null) as T,
  };
}

export const text: Shape<string> = plain("text", (value) =>
  typeof value === "string" ? value : undefined,
);

export const textOrNumber: Shape<string> = plain("text or a number", (value) =>
  typeof value === "string" || typeof value === "number" ? String(value) : undefined,
);

export const number: Shape<number> = plain("a number", (value) => numberOf(value));

/** Accepts text as well, because a variable is always replaced by text. */
export const integer = integerBetween(-Infinity, Infinity, "a whole number");
export const count = integerBetween(0, Infinity, "a whole number of 0 or more");
export const port = integerBetween(0, 65_535, "a port number up to 65535");

function integerBetween(min: number, max: number, expected: string): Shape<number> {
  return plain(expected, (value) => {
    const found = numberOf(value) ?? NaN;
    return Number.isSafeInteger(found) && found >= min && found <= max ? found : undefined;
  });
}

function numberOf(value: Plain): number | undefined {
  if (typeof value === "number") return value;
  return typeof value === "string" && /^[+-]?(\d+\.?\d*|\.\d+)$/.test(value)
    ? Number(value)
    : undefined;
}

export const TRUE = /^(true|yes|y|on|1)$/i;
/** `TRUE` and `FALSE` match the words of YAML 1.1, for which many files are written. */
export const FALSE = /^(false|no|n|off|0)$/i;

export const flag: Shape<boolean> = plain("true or false", (value) => {
  if (typeof value === "boolean") return value;
  if (typeof value !== "string") return undefined;
  if (TRUE.test(value)) return true;
  return FALSE.test(value) ? false : undefined;
});

export function choice<const T extends string>(...words: readonly T[]): Shape<T> {
  const expected = `${words.slice(0, -1).join(", ")} or ${words.at(-1) ?? ""}`;
  return plain(words.length === 1 ? words.join("") : expected, (value) =>
    words.find((word) => word === value),
  );
}

/** @param parse returns the canonical text, or throws an InvalidArgumentError with the reason */
export function parsed(expected: string, parse: (text: string) => string): Shape<string> {
  return {
    ...text,
    expected,
    read(node, reading) {
      const given = node.kind === "scalar" && node.value !== null ? node.value : undefined;
      if (given === undefined || typeof given === "boolean") return refuse(node, reading, expected);
      try {
        return scalar(parse(String(given)), node);
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        // The parser of a flag may only repeat what is expected.
        if (error.message.includes(expected)) return refuse(node, reading, expected);
        return refuse(node, reading, `${expected} (${error.message})`);
      }
    },
  };
}

/** A path relative to the file, made absolute. */
export const path: Shape<string> = {
  ...text,
  expected: "a path",
  read(node, reading) {
    const found = text.read(node, reading);
    return found.kind === "scalar" && typeof found.value === "string"
      ? scalar(reading.resolvePath(found.value), found)
      : found;
  },
};

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  const isNull = (node: YamlNode): boolean => node.kind === "scalar" && node.value === null;
  return {
    ...shape,
    read: (node, reading) => (isNull(node) ? node : shape.read(node, reading)),
    merge(base, over, rules) {
      if (isNull(over)) return base;
      if (isNull(base)) return over;
      return shape.merge(base, over, rules);
    },
    valueOf: (node) => (isNull(node) ? null : shape.valueOf(node)),
  };
}

/** Accepts another notation, which `convert` translates; it returns undefined for anything else. */
export function withShortForm<T>(
  shape: Shape<T>,
  expected: string,
  convert: (node: YamlNode, reading: Reading) => YamlNode | undefined,
  acceptsText?: (text: string) => boolean,
): Shape<T> {
  return {
    ...shape,
    expected,
    read(node, reading) {
      const long = convert(node, reading) ?? node;
      if (long === node && node.kind === "scalar")
        return refuse(node, reading, expected, acceptsText);
      return shape.read(long, reading);
    },
  };
}

/** Makes a shape for a value that merges in its own way in format v3. */
export function mergedInV3<T>(
  shape: Shape<T>,
  merge: (base: YamlNode, over: YamlNode) => YamlNode,
): Shape<T> {
  return {
    ...shape,
    merge: (base, over, rules) =>
      rules === "v3" ? merge(base, over) : shape.merge(base, over, rules),
  };
}

/** A key that has no effect in a stack, with the reason. */
export function ignored<T>(reason: string, shape: Shape<T>): Shape<T> {
  return { ...shape, ignored: reason };
}

export const APPLIED_BY_DEPLOY = "`skep deploy` applies it";

/**
 * A key that only `skep deploy` applies.
 * @param inStack the shape with which `skep stack deploy` checks the key before it drops the key
 */
export function composeOnly<T>(shape: Shape<T>, inStack: Shape<unknown> = anything): Shape<T> {
  const reason = inStack.ignored ?? APPLIED_BY_DEPLOY;
  return { ...forCompose(shape, inStack), ignored: reason, ignoredIn: "stack" };
}

/** A value that `skep deploy` reads and merges in another way than `skep stack deploy`. */
export function forCompose<T>(shape: Shape<T>, inStack: Shape<unknown>): Shape<T> {
  return {
    ...shape,
    read: (node, reading) => (reading.dialect === "compose" ? shape : inStack).read(node, reading),
    merge: (base, over, rules) => (rules === "compose" ? shape : inStack).merge(base, over, rules),
  };
}

/** Accepts any value. It is the shape of keys whose values are not used. */
export const anything: Shape<unknown> = {
  expected: "anything",
  read: (node) => node,
  merge: (_base, over) => over,
  valueOf: () => undefined,
};

/** A single value of one shape, or a list or mapping of the other. */
export function scalarOr<A, B>(single: Shape<A>, other: Shape<B>): Shape<A | B> {
  const shapeOf = (node: YamlNode): Shape<A | B> => (node.kind === "scalar" ? single : other);
  return {
    expected: `${single.expected} or ${other.expected}`,
    keys: other.keys,
    read: (node, reading) => shapeOf(node).read(node, reading),
    merge: (base, over, rules) =>
      base.kind === over.kind ? shapeOf(over).merge(base, over, rules) : over,
    valueOf: (node) => shapeOf(node).valueOf(node),
  };
}

/** Removes the keys that a dialect ignores from the model, so that no later step has to skip them. */
export function withAppliedKeys<T>(model: T, shape: Shape<T>, dialect: Dialect): T {
  const applied = (value: unknown, keys: Shape<unknown>["keys"]): unknown => {
    if (keys === undefined || typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => applied(item, keys));
    if (value instanceof Map)
      return new Map([...value].map(([name, item]) => [name, applied(item, keys)]));
    const kept = Object.entries(value).filter(([key]) => keys[key]?.ignoredIn !== dialect);
    return Object.fromEntries(kept.map(([key, item]) => [key, applied(item, keys[key]?.keys)]));
  };
  return applied(model, shape.keys) as T;
}
