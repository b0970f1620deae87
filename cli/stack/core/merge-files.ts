/**
 * Merges the Compose files of a stack in their order. Files of format v3 are merged like by `docker
 * stack`, which loses some values that today's specification keeps.
 */
import type { Problems } from "./problems.js";
import type { MergeRules } from "./shape.js";
import { byKey, entryOf, map, type MapNode, textOf, type YamlNode } from "./yaml-tree.js";

export interface MergeContext {
  readonly composeFile: {
    merge(base: YamlNode, over: YamlNode, rules: MergeRules): MapNode;
  };
  readonly problems: Problems;
  readonly isFormatV3: boolean;
  /** The rules for files of other formats. */
  readonly rules: MergeRules;
  /** Resolves the environment of the services, which format v3 does for each file. */
  withEnvironments(file: MapNode): MapNode;
}

/** @param files in canonical form */
export function mergeFiles(
  files: readonly [MapNode, ...MapNode[]],
  context: MergeContext,
): MapNode {
  const { composeFile, problems } = context;
  const merged = (some: readonly MapNode[], rules: MergeRules): MapNode =>
    some.reduce((base, over) => composeFile.merge(base, over, rules), map([], files[0]));
  const today = context.withEnvironments(merged(files, context.rules));
  if (files.length === 1 || !context.isFormatV3) return today;
  const result = merged(
    files.map((file) => context.withEnvironments(file)),
    "v3",
  );
  warnOfDifferences(result, today, problems);
  return result;
}

/** `!reset` and `!override` are of today's specification. */
export function hasFormatV3(file: MapNode): boolean {
  return /^3(\.|$)/.test(textOf(entryOf(file, "version")) ?? "") && !hasMergeTag(file);
}

function hasMergeTag(node: YamlNode): boolean {
  if (node.tag !== undefined) return true;
  if (node.kind === "scalar") return false;
  return (node.kind === "list" ? node.items : [...node.entries.values()]).some(hasMergeTag);
}

function warnOfDifferences(v3: MapNode, today: MapNode, problems: Problems): void {
  const known = parts(v3);
  for (const [path, value] of parts(today)) {
    const own = known.get(path);
    if (own !== undefined && comparable(own) === comparable(value)) continue;
    problems.warn(
      (own ?? value).at,
      `${path} is merged as in format v3; without \`version\` in the files it would differ`,
    );
  }
}

/** `services.web.ports`, `networks.front` and so on. */
function parts(file: MapNode): ReadonlyMap<string, YamlNode> {
  const below = ([path, node]: readonly [string, YamlNode]): [string, YamlNode][] =>
    node.kind === "map" ? [...node.entries].map(([key, value]) => [`${path}.${key}`, value]) : [];
  const objects = [...file.entries].flatMap(below);
  return new Map(objects.flatMap((one) => (one[0].startsWith("services.") ? below(one) : [one])));
}

/** The same for lists that differ only in their order or in repeated items. */
function comparable(node: YamlNode): string {
  if (node.kind === "scalar") return JSON.stringify(node.value);
  if (node.kind === "list") return JSON.stringify([...new Set(node.items.map(comparable))].sort());
  const entries = [...node.entries].map(([key, value]) => [key, comparable(value)] as const);
  return JSON.stringify(entries.toSorted(byKey));
}
