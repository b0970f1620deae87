/** `x-standby`, of a volume and at the top of a file. */
import { STANDBY } from "../../../shared/model/settings/table/standby.js";
import { FALSE, TRUE, withShortForm } from "../core/shape.js";
import { entryOf, map, scalar, withEntries, type YamlNode } from "../core/yaml-tree.js";
import { groupShape } from "./settings.js";

/** Every value becomes a mapping with `enabled`, so that a later file's mapping overrides an earlier `false`. */
export const standby = withShortForm(
  groupShape(STANDBY),
  "true, false or a mapping such as { max_age: 5m }",
  asMapping,
);

function asMapping(node: YamlNode): YamlNode | undefined {
  if (node.kind === "map")
    return withEntries(node, { enabled: entryOf(node, "enabled") ?? scalar(true, node) });
  const text = node.kind === "scalar" ? String(node.value) : "";
  return TRUE.test(text) || FALSE.test(text) ? map([["enabled", node]], node) : undefined;
}
