/** Names and positions for the paths of a project that services mount. */
import { entryOf, type Position, type YamlNode } from "../core/yaml-tree.js";

export function positionOfVolume(root: YamlNode, service: string, index: number): Position {
  const list = entryOf(entryOf(entryOf(root, "services"), service), "volumes");
  return ((list?.kind === "list" ? list.items[index] : undefined) ?? root).at;
}

/** A valid name of a volume, a config or a secret. */
export function slug(text: string): string {
  return text.replaceAll(/[^\w.-]/g, "-").replace(/^[_.-]+/, "") || "data";
}
