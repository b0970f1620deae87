/** Warns of the values that Skep does not take as Compose does, if they are left after merging. */
import type { Problems } from "./problems.js";
import type { YamlNode } from "./yaml-tree.js";

export function warnOfDifferences(node: YamlNode, path: string, problems: Problems): void {
  if (node.difference !== undefined)
    problems.warn(node.at, `${path} differs from Compose, which ${node.difference}`);
  else if (node.kind === "list")
    for (const item of node.items) warnOfDifferences(item, path, problems);
  else if (node.kind === "map")
    for (const [key, value] of node.entries)
      if (!key.startsWith("x-")) warnOfDifferences(value, path ? `${path}.${key}` : key, problems);
}
