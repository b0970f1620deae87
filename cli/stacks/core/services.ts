/** Selects the services that the active profiles enable. */
import type { Problems } from "./problems.js";
import { entryOf, type MapNode, textOf, withEntries, type YamlNode } from "./yaml-tree.js";

const ALL_PROFILES = "*";

/** @param root a Compose file in canonical form */
export function enabledServices(
  root: MapNode,
  profiles: readonly string[],
  problems: Problems,
): MapNode {
  const services = entryOf(root, "services");
  if (services?.kind !== "map" || services.entries.size === 0) {
    problems.error(root.at, "a Compose file needs services");
    return root;
  }
  const enabled = [...services.entries].filter(([, service]) => isEnabled(service, profiles));
  return withEntries(root, { services: { ...services, entries: new Map(enabled) } });
}

export function isEnabled(service: YamlNode, active: readonly string[]): boolean {
  const own = profilesOf(service);
  return own.length === 0 || [ALL_PROFILES, ...own].some((profile) => active.includes(profile));
}

export function profilesOf(service: YamlNode | undefined): string[] {
  const own = entryOf(service, "profiles");
  return own?.kind === "list"
    ? own.items.map((item) => textOf(item)).filter((text) => text !== undefined)
    : [];
}

interface ImageSources {
  readonly image?: string;
  readonly build?: unknown;
  readonly "x-postgres"?: unknown;
}

/** @param services the services of the model, which have `build` only in a dialect that builds */
export function checkImages(
  root: MapNode,
  services: Iterable<readonly [string, ImageSources]>,
  problems: Problems,
): void {
  for (const [name, { image = "", build, "x-postgres": recipe }] of services) {
    if (image !== "" || build !== undefined || recipe !== undefined) continue;
    const written = entryOf(entryOf(root, "services"), name) ?? root;
    const why = entryOf(written, "build")
      ? ": a stack does not build; build and push it first, or use skep deploy"
      : "";
    problems.error(written.at, `services.${name} needs an image${why}`);
  }
}
