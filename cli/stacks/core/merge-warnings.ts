/** Warns where a merge has a result that its author may not expect. */
import type { Problems } from "./problems.js";
import { entryOf, type ListNode, textOf, type YamlNode } from "./yaml-tree.js";

const KEEPS_ENTRY = "can ignore !reset on an entry of a list or of merged mappings";
const DEPENDENCY_DEFAULTS = { condition: "service_started", required: "true" };

/**
 * @param base the earlier value, in canonical form
 * @param written the value that is merged into it, with its tags
 */
export function warnOfMerge(
  base: YamlNode | undefined,
  written: YamlNode | undefined,
  path: string,
  problems: Problems,
): void {
  if (base === undefined || written === undefined || written.tag !== undefined) return;
  if (written.kind === "list" && /^services\..*\.depends_on$/.test(path))
    warnOfLostConditions(base, written, path, problems);
  for (const [key, value] of written.kind === "map" ? written.entries : []) {
    const place = path ? `${path}.${key}` : key;
    if (
      value.tag === "reset" &&
      base.kind === "map" &&
      base.isListInCompose &&
      base.entries.has(key)
    )
      problems.warn(value.at, `${place} differs from Compose, which ${KEEPS_ENTRY}`);
    warnOfMerge(entryOf(base, key), value, place, problems);
  }
}

function warnOfLostConditions(
  base: YamlNode,
  names: ListNode,
  path: string,
  problems: Problems,
): void {
  for (const item of names.items.filter(({ tag }) => tag !== "reset")) {
    const name = textOf(item) ?? "";
    for (const [key, usual] of Object.entries(DEPENDENCY_DEFAULTS)) {
      const before = textOf(entryOf(entryOf(base, name), key)) ?? usual;
      if (before === usual) continue;
      problems.warn(
        item.at,
        `${path}.${name} loses \`${key}: ${before}\`, because a name in a list sets the defaults: to keep it, remove ${name} from this list`,
      );
    }
  }
}
