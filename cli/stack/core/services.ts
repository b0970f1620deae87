/** Selects the services that the active profiles enable. */
import type { Problems } from "./problems.js";
import type { Reading } from "./shape.js";
import { entryOf, type MapNode, textOf, withEntries, type YamlNode } from "./yaml-tree.js";

const ALL_PROFILES = "*";

/** @param root a Compose file in canonical form */
export function enabledServices(
  root: MapNode,
  profiles: readonly string[],
  { dialect, problems }: Pick<Reading, "dialect" | "problems">,
): MapNode {
  const services = entryOf(root, "services");
  if (services?.kind !== "map" || services.entries.size === 0) {
    problems.error(root.at, "a Compose file needs services");
    return root;
  }
  const enabled = [...services.entries].filter(([, service]) => isEnabled(service, profiles));
  for (const [name, service] of enabled)
    if (dialect === "stack" || entryOf(service, "build") === undefined)
      checkImage(name, service, problems);
  return withEntries(root, { services: { ...services, entries: new Map(enabled) } });
}

export function isEnabled(service: YamlNode, active: readonly string[]): boolean {
  const own = entryOf(service, "profiles");
  if (own?.kind !== "list" || own.items.length === 0 || active.includes(ALL_PROFILES)) return true;
  return own.items.some((profile) => active.includes(textOf(profile) ?? ""));
}

function checkImage(name: string, service: YamlNode, problems: Problems): void {
  if ((textOf(entryOf(service, "image")) ?? "") !== "") return;
  const isBuilt = entryOf(service, "build") !== undefined;
  const why = isBuilt
    ? ": a stack does not build; build and push it first, or use skep deploy"
    : "";
  problems.error(service.at, `services.${name} needs an image${why}`);
}
