/** Shapes of lists and mappings, and how those of several files merge. */
import { nearest } from "../../../shared/model/similar-word.js";
import { intendedKey, outdentedKey } from "./own-keys.js";
import {
  forCompose,
  inside,
  type MergeRules,
  type Reading,
  refuse,
  type Shape,
  type ValueOf,
} from "./shape.js";
import {
  byKey,
  list,
  map,
  type MapNode,
  scalar,
  sorted,
  textOf,
  withoutPositions,
  type YamlNode,
} from "./yaml-tree.js";

export interface ListOptions {
  /** Identifies an entry. Of two entries with the same key, the later one is kept. */
  readonly keyOf?: KeyOf;
  /** Replaces `keyOf` in format v3. With null, all entries are kept. */
  readonly keyOfV3?: KeyOf | null;
}

type KeyOf = (item: YamlNode) => string;

/** The entries of a later file are appended. Format v3 also appends duplicates. */
export function listOf<T>(
  item: Shape<T>,
  { keyOf, keyOfV3 = keyOf }: ListOptions = {},
): Shape<readonly T[]> {
  const expected = `a list of ${item.expected}`;
  return {
    expected,
    keys: item.keys,
    read(node, reading) {
      if (node.kind !== "list") return refuse(node, reading, expected);
      return list(
        node.items.map((entry) => item.read(entry, reading)),
        node,
      );
    },
    merge(base, over, rules) {
      const items = [base, over].flatMap((node) => (node.kind === "list" ? node.items : []));
      const key = rules === "v3" ? keyOfV3 : (keyOf ?? withoutPositions);
      if (!key) return list(items, base);
      return list(new Map(items.map((entry) => [key(entry), entry])).values(), base);
    },
    valueOf: (node) => (node.kind === "list" ? node.items.map((entry) => item.valueOf(entry)) : []),
  };
}

/**
 * Keeps only the last of several entries with the same key within one file too, as Compose does.
 */
export function distinct<T>(shape: Shape<T>): Shape<T> {
  const read = (node: YamlNode, reading: Reading): YamlNode => {
    const all = shape.read(node, reading);
    return all.kind === "list" ? shape.merge(all, list([], all), "compose") : all;
  };
  return forCompose({ ...shape, read }, shape);
}

/** A later file replaces the list: the arguments of a command belong together. */
export function replacedList<T>(item: Shape<T>): Shape<readonly T[]> {
  return { ...listOf(item), merge: (_base, over) => over };
}

/** A mapping whose keys are names that the user chooses. Its entries are sorted by name. */
export function mapOf<T>(value: Shape<T>): Shape<ReadonlyMap<string, T>> {
  const expected = `a mapping from names to ${value.expected}`;
  return {
    expected,
    keys: value.keys,
    read(node, reading) {
      if (node.kind !== "map") return refuse(node, reading, "a mapping");
      for (const [key, entry] of node.entries) checkName(entry, inside(reading, key));
      const entries = [...node.entries].map(
        ([key, entry]) => [key, value.read(entry, inside(reading, key))] as const,
      );
      return map(entries.toSorted(byKey), node);
    },
    merge: (base, over, rules) => {
      const merged = mergeEntries(base, over, { rules, shapeOf: () => value });
      return { ...merged, entries: new Map([...merged.entries].toSorted(byKey)) };
    },
    valueOf: (node) =>
      new Map(entriesOf(node).map(([key, entry]) => [key, value.valueOf(entry)] as const)),
  };
}

export type Fields = Readonly<Record<string, Shape<unknown>>>;

/** The keys that the specification defines, in the order in which they are printed. */
export type Struct<F extends Fields> = { readonly [Key in keyof F]?: ValueOf<F[Key]> };

interface StructShape<T> extends Shape<T> {
  merge(base: YamlNode, over: YamlNode, rules: MergeRules): MapNode;
}

/** @param refuseKey reports a key that is neither a field nor an extension */
export function struct<F extends Fields>(
  fields: F,
  refuseKey: typeof refuseComposeKey = refuseComposeKey,
): StructShape<Struct<F>> {
  const fieldOf = (key: string): Shape<unknown> | undefined =>
    Object.hasOwn(fields, key) ? fields[key] : undefined;
  const inOrder = (node: MapNode): MapNode => {
    const extensions = [...node.entries].filter(([key]) => fieldOf(key) === undefined);
    const known = new Map<string, YamlNode>();
    for (const key of Object.keys(fields)) {
      const value = node.entries.get(key);
      if (value !== undefined) known.set(key, value);
    }
    return map([...known, ...extensions.toSorted(byKey)], node);
  };
  return {
    expected: "a mapping",
    keys: fields,
    read(node, reading) {
      if (node.kind !== "map") return refuse(node, reading, "a mapping");
      const entries = [...node.entries].map(([key, value]) => {
        const field = fieldOf(key);
        if (field !== undefined)
          return [key, readField(field, value, inside(reading, key))] as const;
        if (key.startsWith("x-")) checkExtension(key, value, reading, Object.keys(fields));
        else refuseKey(key, value, reading, Object.keys(fields));
        return [key, sorted(value)] as const;
      });
      return inOrder(map(entries, node));
    },
    merge: (base, over, rules) => inOrder(mergeEntries(base, over, { rules, shapeOf: fieldOf })),
    valueOf(node) {
      const values: Record<string, unknown> = {};
      for (const [key, value] of entriesOf(node)) {
        const field = fieldOf(key);
        if (field !== undefined) values[key] = field.valueOf(value);
      }
      return values as Struct<F>;
    },
  };
}

/** Reads a key without a value, such as a network without settings, as an empty mapping. */
export function emptyIfNull<T>(shape: Shape<T>): Shape<T> {
  return {
    ...shape,
    read: (node, reading) =>
      shape.read(node.kind === "scalar" && node.value === null ? map([], node) : node, reading),
  };
}

function readField(field: Shape<unknown>, value: YamlNode, reading: Reading): YamlNode {
  const { ignoredIn = reading.dialect } = field;
  if (field.ignored !== undefined && ignoredIn === reading.dialect) {
    reading.problems.warn(value.at, `${reading.path} is ignored: ${field.ignored}`);
  }
  return field.read(value, reading);
}

function checkName({ at }: YamlNode, { path, problems }: Reading): void {
  const intended = outdentedKey(path);
  if (intended !== undefined) problems.warn(at, `${path} is read as a name: write ${intended}`);
}

function checkExtension(
  key: string,
  { at }: YamlNode,
  reading: Reading,
  known: readonly string[],
): void {
  const intended = intendedKey(key);
  // The top level is the usual place for the values that anchors share.
  if (intended === undefined || (reading.path === "" && at.hasAnchor)) return;
  const similar = known.find((field) => field.startsWith("x-") && intended.endsWith(`.${field}`));
  const hint = similar === undefined ? `: write ${intended}` : ` (did you mean ${similar}?)`;
  reading.problems.warn(at, `${inside(reading, key).path} is ignored${hint}`);
}

function refuseComposeKey(
  key: string,
  value: YamlNode,
  { path, problems }: Reading,
  known: readonly string[],
): void {
  const where = path === "" ? key : `${path}.${key}`;
  const similar = outdentedKey(path) ?? nearest(key, known) ?? intendedKey(key);
  const hint = similar === undefined ? "" : ` (did you mean ${similar}?)`;
  problems.error(value.at, `${where} is not a key of the Compose specification${hint}`);
}

interface EntryRules {
  readonly rules: MergeRules;
  readonly shapeOf: (key: string) => Shape<unknown> | undefined;
}

function mergeEntries(base: YamlNode, over: YamlNode, { rules, shapeOf }: EntryRules): MapNode {
  const entries = new Map(entriesOf(base));
  for (const [key, value] of entriesOf(over)) {
    const before = entries.get(key);
    const shape = shapeOf(key);
    entries.set(key, before && shape ? shape.merge(before, value, rules) : value);
  }
  return map(entries, { at: base.at });
}

function entriesOf(node: YamlNode): (readonly [string, YamlNode])[] {
  return node.kind === "map" ? [...node.entries] : [];
}

/** Accepts a list of `NAME=value` entries or a mapping, and reads both as a mapping. */
export function pairs<T>(value: Shape<T>): Shape<ReadonlyMap<string, T>> {
  const mapping = mapOf(value);
  const expected = "a mapping or a list of NAME=value";
  return {
    ...mapping,
    expected,
    read(node, reading) {
      if (node.kind === "scalar") return refuse(node, reading, expected);
      if (node.kind === "map") return mapping.read(node, reading);
      const entries = node.items.map((item) => {
        const entry = textOf(item) ?? "";
        if (entry === "") refuse(item, reading, "text such as NAME=value");
        const equals = entry.indexOf("=");
        return equals < 0
          ? ([entry, scalar(null, item)] as const)
          : ([entry.slice(0, equals), scalar(entry.slice(equals + 1), item)] as const);
      });
      return listed(mapping.read(map(entries, node), reading));
    },
    merge: (base, over, rules) => listed(mapping.merge(base, over, rules)),
  };
}

function listed(node: YamlNode): YamlNode {
  return node.kind === "map" ? { ...node, isListInCompose: true } : node;
}
