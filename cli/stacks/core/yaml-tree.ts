/** The values of a YAML file with their positions, for messages with file and line. */
export interface Position {
  readonly file: string;
  readonly line: number;
  /** The text at this position defines an anchor, for its value or a part of it. */
  readonly hasAnchor?: true;
  /** The text at this position, if its variables have been replaced. Errors quote it in place of the value. */
  readonly written?: string;
}

/** `!reset` removes the value of earlier files, `!override` replaces it instead of merging. */
export type MergeTag = "reset" | "override";

interface Located {
  /** A value in a mapping has the position of its key. */
  readonly at: Position;
  readonly tag?: MergeTag | undefined;
  /** What Compose does with this value that Skep does not. It completes a warning. */
  readonly difference?: string | undefined;
}

export type Plain = string | number | boolean | null;

export interface ScalarNode extends Located {
  readonly kind: "scalar";
  readonly value: Plain;
}

export interface ListNode extends Located {
  readonly kind: "list";
  readonly items: readonly YamlNode[];
}

export interface MapNode extends Located {
  readonly kind: "map";
  /** Set if Compose holds a list of `NAME=value` here, as written or as the result of a merge. */
  readonly isListInCompose?: true;
  readonly entries: ReadonlyMap<string, YamlNode>;
}

export type YamlNode = ScalarNode | ListNode | MapNode;

export function scalar(value: Plain, { at, tag, difference }: Located): ScalarNode {
  return { kind: "scalar", value, at, tag, difference };
}

export function list(items: Iterable<YamlNode>, { at, tag, difference }: Located): ListNode {
  return { kind: "list", items: [...items], at, tag, difference };
}

export function map(
  entries: Iterable<readonly [string, YamlNode]>,
  { at, tag, difference }: Located,
): MapNode {
  return { kind: "map", entries: new Map(entries), at, tag, difference };
}

/** Returns a copy of `node` with `changes`, in which undefined removes an entry. */
export function withEntries(
  node: MapNode,
  changes: Readonly<Record<string, YamlNode | undefined>>,
): MapNode {
  const entries = new Map(node.entries);
  for (const [key, value] of Object.entries(changes)) {
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }
  return { ...node, entries };
}

export function entryOf(node: YamlNode | undefined, key: string): YamlNode | undefined {
  return node?.kind === "map" ? node.entries.get(key) : undefined;
}

/** The text of a scalar; undefined for anything else, also for null. */
export function textOf(node: YamlNode | undefined): string | undefined {
  return node?.kind !== "scalar" || node.value === null ? undefined : String(node.value);
}

/** The position of the innermost value on `path` that exists. */
export function positionOf(root: YamlNode, path: readonly (number | string)[]): Position {
  let node = root;
  for (const key of path) {
    const items = node.kind === "list" ? node.items : [];
    const next = typeof key === "number" ? items[key] : entryOf(node, key);
    if (next === undefined) break;
    node = next;
  }
  return node.at;
}

/** Sorts a node by key, also within its values. */
export function sorted(node: YamlNode): YamlNode {
  if (node.kind === "list") return { ...node, items: node.items.map(sorted) };
  if (node.kind === "scalar") return node;
  const entries = [...node.entries].map(([key, value]) => [key, sorted(value)] as const);
  return map(entries.toSorted(byKey), node);
}

export function byKey(a: readonly [string, unknown], b: readonly [string, unknown]): number {
  if (a[0] === b[0]) return 0;
  return a[0] < b[0] ? -1 : 1;
}

/** Writes a node as text, for comparisons. */
export function withoutPositions(node: YamlNode): string {
  return JSON.stringify(node, (key, value: unknown) => {
    if (["at", "difference", "isListInCompose"].includes(key)) return undefined;
    return value instanceof Map ? [...value] : value;
  });
}

/** Makes the nodes of a value as `JSON.parse` returns it, all at one position. */
export function nodeOf(value: unknown, { at }: Located): YamlNode {
  const child = (item: unknown): YamlNode => nodeOf(item, { at });
  if (Array.isArray(value)) return list(value.map(child), { at });
  if (typeof value !== "object" || value === null) return scalar(value as Plain, { at });
  const entries = Object.entries(value).map(([key, item]) => [key, child(item)] as const);
  return map(entries, { at });
}

export function plainOf(node: YamlNode): unknown {
  if (node.kind === "scalar") return node.value;
  if (node.kind === "list") return node.items.map(plainOf);
  return Object.fromEntries([...node.entries].map(([key, value]) => [key, plainOf(value)]));
}
