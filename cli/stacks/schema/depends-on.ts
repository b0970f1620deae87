/** `depends_on` of a service: names, or a mapping from names to conditions. */
import { mapOf, struct } from "../core/collections.js";
import { choice, flag, type Shape, type ValueOf } from "../core/shape.js";
import { list, map, type MapNode, scalar, textOf, type YamlNode } from "../core/yaml-tree.js";
import { texts } from "./values.js";

const dependency = struct({
  condition: choice("service_started", "service_healthy", "service_completed_successfully"),
  restart: flag,
  required: flag,
});

export type Dependency = ValueOf<typeof dependency>;

const dependencies = mapOf(dependency);

/** The canonical form stays a list of names as long as no dependency has settings. */
export const dependsOn: Shape<ReadonlyMap<string, Dependency>> = {
  ...dependencies,
  expected: "a list of services or a mapping",
  read: (node, reading) =>
    node.kind === "list" ? texts.read(node, reading) : compact(dependencies.read(node, reading)),
  merge: (base, over, rules) =>
    compact(dependencies.merge(asMap(base), asOverride(over, base), rules)),
  valueOf: (node) => dependencies.valueOf(asMap(node)),
};

function asMap(node: YamlNode): YamlNode {
  if (node.kind !== "list") return node;
  return map(
    node.items.map((item) => [textOf(item) ?? "", map([], item)] as const),
    node,
  );
}

/** A name in a list stands for the defaults, which replace the settings of an earlier file. */
function asOverride(node: YamlNode, base: YamlNode): YamlNode {
  if (node.kind !== "list" || base.kind === "list") return asMap(node);
  const defaults = { condition: scalar("service_started", node), required: scalar(true, node) };
  return map(
    node.items.map((item) => [textOf(item) ?? "", map(Object.entries(defaults), item)] as const),
    node,
  );
}

function compact(node: YamlNode): YamlNode {
  if (node.kind !== "map" || !hasOnlyNames(node)) return node;
  return list(
    [...node.entries].map(([name, value]) => scalar(name, value)),
    node,
  );
}

function hasOnlyNames(node: MapNode): boolean {
  return [...node.entries.values()].every(
    (value) => value.kind === "map" && value.entries.size === 0,
  );
}
