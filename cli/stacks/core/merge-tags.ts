/**
 * Applies the tags `!reset` and `!override`. Both remove a value from everything that their file
 * builds on: earlier files, included files and extended services. `!override` then sets a new
 * value.
 */
import { settingKey } from "./own-keys.js";
import { entryOf, type MapNode, textOf, type YamlNode } from "./yaml-tree.js";

/** One document of a Compose file. */
export interface Layer {
  /** The document in canonical form, which has no tags. */
  readonly file: MapNode;
  /** The document as the user wrote it, with its tags. */
  readonly written: YamlNode;
}

/**
 * Removes from `base` the values that have a tag in `written`.
 * @param parent the key under which `base` and `written` are found
 */
export function withoutReplaced<T extends YamlNode>(
  base: T,
  written: YamlNode | undefined,
  parent = "",
): T {
  if (written?.kind !== "map" || base.kind === "scalar") return base;
  if (base.kind === "list") {
    // `depends_on` and `extra_hosts` can be mappings, but their canonical forms are lists.
    const nameOf = (item: YamlNode): string => textOf(item)?.split(":")[0] ?? "";
    return { ...base, items: base.items.filter((item) => !entryOf(written, nameOf(item))?.tag) };
  }
  const entries = new Map(base.entries);
  for (const [spelling, value] of written.entries) {
    const key = settingKey(parent, spelling);
    const before = entries.get(key);
    if (value.tag !== undefined) entries.delete(key);
    else if (before !== undefined) entries.set(key, withoutReplaced(before, value, key));
  }
  return { ...base, entries };
}

/** The value of `!reset` has no meaning, and is removed with its tag. */
export function withoutTags(tagged: YamlNode): YamlNode {
  const node = { ...tagged, tag: undefined };
  if (node.kind === "scalar") return node;
  if (node.kind === "list")
    return { ...node, items: node.items.filter(({ tag }) => tag !== "reset").map(withoutTags) };
  const kept = [...node.entries].filter(([, { tag }]) => tag !== "reset");
  return { ...node, entries: new Map(kept.map(([key, value]) => [key, withoutTags(value)])) };
}

export function hasTags(node: YamlNode): boolean {
  if (node.tag !== undefined) return true;
  if (node.kind === "scalar") return false;
  return (node.kind === "list" ? node.items : [...node.entries.values()]).some(hasTags);
}
