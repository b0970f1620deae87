/** Warns of values that Skep interprets differently from Compose. */
import type { Problems } from "./problems.js";
import { entryOf, type MapNode, type YamlNode } from "./yaml-tree.js";

/** @param node the merged file, so that a value which a later file replaced gives no warning */
export function warnOfDifferences(node: YamlNode, path: string, problems: Problems): void {
  if (node.difference !== undefined)
    problems.warn(node.at, `${path} differs from Compose, which ${node.difference}`);
  else if (node.kind === "list")
    for (const item of node.items) warnOfDifferences(item, path, problems);
  else if (node.kind === "map")
    for (const [key, value] of node.entries)
      if (!key.startsWith("x-")) warnOfDifferences(value, path ? `${path}.${key}` : key, problems);
}

/** Compose applies the tags of an including file only to the keys of an included object. */
export function warnOfTaggedObjects(
  included: MapNode,
  written: YamlNode,
  problems: Problems,
): void {
  const difference = "ignores a tag on a whole included object";
  for (const [section, objects] of included.entries) {
    const own = entryOf(written, section);
    for (const name of objects.kind === "map" ? objects.entries.keys() : []) {
      const tagged = [own, entryOf(own, name)].find((node) => node?.tag);
      if (tagged) warnOfDifferences({ ...tagged, difference }, `${section}.${name}`, problems);
    }
  }
}
