/**
 * Merges the Compose files of a stack in their order. Files of format v3 are merged like by `docker
 * stack`, which loses some values that today's specification keeps.
 */
import { hasTags, type Layer, withoutReplaced } from "./merge-tags.js";
import { warnOfMerge } from "./merge-warnings.js";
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

export function mergeFiles(layers: readonly [Layer, ...Layer[]], context: MergeContext): MapNode {
  const { composeFile, problems } = context;
  const merged = (files: readonly Layer[], rules: MergeRules): MapNode =>
    files.reduce(
      (base, { file, written }) => {
        warnOfMerge(base, written, "", problems);
        return composeFile.merge(withoutReplaced(base, written), file, rules);
      },
      map([], layers[0].file),
    );
  const today = context.withEnvironments(merged(layers, context.rules));
  if (layers.length === 1 || !context.isFormatV3) return today;
  const result = merged(
    layers.map((layer) => ({ ...layer, file: context.withEnvironments(layer.file) })),
    "v3",
  );
  warnOfDifferences(result, today, problems);
  return result;
}

/** A file with `!reset` or `!override` is not of format v3, which has no such tags. */
export function hasFormatV3({ file, written }: Layer): boolean {
  return /^3(\.|$)/.test(textOf(entryOf(file, "version")) ?? "") && !hasTags(written);
}

/**
 * Removes a service, or a key of a service, that has no value here but is a list or a mapping in an
 * earlier file. That happens when all its entries are commented out. An empty command is kept,
 * because it selects the image's command.
 */
export function withoutEmptied(node: YamlNode, earlier: YamlNode | undefined, path = ""): YamlNode {
  if (node.kind !== "map" || earlier?.kind !== "map") return node;
  const entries = new Map<string, YamlNode>();
  for (const [key, value] of node.entries) {
    const before = earlier.entries.get(key);
    const place = `${path}/${key}`;
    const isAlwaysKept =
      !place.startsWith("/services") || /\/(command|entrypoint|networks\/.*)$/.test(place);
    const isEmpty = value.kind === "scalar" && value.value === null;
    const wasCollection = before !== undefined && before.kind !== "scalar";
    if (isAlwaysKept) entries.set(key, value);
    else if (!isEmpty || !wasCollection) entries.set(key, withoutEmptied(value, before, place));
  }
  return map(entries, node);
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

/**
 * Splits a file into the parts that are compared, such as `services.web.ports` and
 * `networks.front`.
 */
function parts(file: MapNode): ReadonlyMap<string, YamlNode> {
  const below = ([path, node]: readonly [string, YamlNode]): [string, YamlNode][] =>
    node.kind === "map" ? [...node.entries].map(([key, value]) => [`${path}.${key}`, value]) : [];
  const objects = [...file.entries].flatMap(below);
  return new Map(
    objects.flatMap((object) => (object[0].startsWith("services.") ? below(object) : [object])),
  );
}

/** Returns the same text for lists that differ only in their order or in repeated items. */
function comparable(node: YamlNode): string {
  if (node.kind === "scalar") return JSON.stringify(node.value);
  if (node.kind === "list") return JSON.stringify([...new Set(node.items.map(comparable))].sort());
  const entries = [...node.entries].map(([key, value]) => [key, comparable(value)] as const);
  return JSON.stringify(entries.toSorted(byKey));
}
