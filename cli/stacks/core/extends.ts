/** Resolves `extends`: a service takes the keys that it does not set from another service. */
import { type Layer, withoutReplaced } from "./merge-tags.js";
import { warnOfMerge } from "./merge-warnings.js";
import type { Problems } from "./problems.js";
import type { MergeRules, Shape } from "./shape.js";
import { entryOf, type MapNode, textOf, withEntries, type YamlNode } from "./yaml-tree.js";

/**
 * Limits the recursion, which could otherwise exhaust the stack. Real files use one or two levels.
 */
const LEVELS_MAX = 50;

export interface ExtendsContext {
  readonly service: Shape<unknown>;
  readonly problems: Problems;
  readonly rules: MergeRules;
  /** Reads another file, or returns undefined after reporting why it cannot be read. */
  readFile(path: string, extending: YamlNode): Layer | undefined;
}

export function resolveExtends(layer: Layer, context: ExtendsContext): MapNode {
  const services = entryOf(layer.file, "services");
  if (services?.kind !== "map") return layer.file;
  const resolved = [...services.entries].map(
    ([name, service]) =>
      [name, resolveService(service, { name, layer, context, levels: [] })] as const,
  );
  return withEntries(layer.file, { services: { ...services, entries: new Map(resolved) } });
}

interface Place {
  readonly name: string;
  readonly layer: Layer;
  readonly context: ExtendsContext;
  /** The chain of services whose `extends` led to this service. */
  readonly levels: readonly YamlNode[];
}

function resolveService(service: YamlNode, place: Place): YamlNode {
  const base = entryOf(service, "extends");
  if (service.kind !== "map" || base?.kind !== "map") return service;
  const own = withEntries(service, { extends: undefined });
  const { context, levels } = place;
  if (levels.includes(service) || levels.length > LEVELS_MAX) {
    context.problems.error(base.at, "extends leads back to the same service");
    return own;
  }
  const path = textOf(entryOf(base, "file"));
  const layer = path === undefined ? place.layer : context.readFile(path, base);
  if (layer === undefined) return own;
  const name = textOf(entryOf(base, "service")) ?? "";
  const found = entryOf(entryOf(layer.file, "services"), name);
  if (found === undefined) {
    const file = path === undefined ? "this file" : layer.file.at.file;
    context.problems.error(base.at, `extends: ${file} has no service ${name}`);
    return own;
  }
  const inherited = resolveService(found, { name, layer, context, levels: [...levels, service] });
  const written = entryOf(entryOf(place.layer.written, "services"), place.name);
  warnOfMerge(inherited, written, `services.${place.name}`, context.problems);
  return context.service.merge(withoutReplaced(inherited, written), own, context.rules);
}
