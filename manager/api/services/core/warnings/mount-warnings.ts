/** Warns of data that a change takes from a service. A database would start empty, and look healthy. */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { FORMER_LABEL } from "../../../../../shared/model/recipe.js";
import { serviceName } from "../../../../../shared/model/service.js";
import type { StoreView } from "../../../../store/core/view.js";

/** The mounts by the name of their service, because a service whose mode changes gets another id. */
type ServiceMounts = ReadonlyMap<string, readonly Mount[]>;

export function mountsByService(view: StoreView): ServiceMounts {
  return new Map(
    view.services().map(({ frame, id, revision }) => {
      const { Mounts = [] } = view.revision(id, revision)?.template.ContainerSpec ?? {};
      return [serviceName(frame), Mounts];
    }),
  );
}

/** @param view the state after the change */
export function mountWarnings(view: StoreView, before: ServiceMounts): string[] {
  const warnings: string[] = [];
  const after = mountsByService(view);
  const handedOver = handedOverSources(view, after);
  for (const [name, mounts] of after) {
    const sources = new Map(mounts.map((mount) => [targetOf(mount), sourceOf(mount)]));
    const mounted = new Set(sources.values());
    for (const mount of (before.get(name) ?? []).filter(holdsData)) {
      const target = targetOf(mount);
      const former = sourceOf(mount);
      const next = sources.get(target);
      // The data may have moved to another path of the container.
      const isKept = next === undefined ? mounted.has(former) : next === former;
      if (isKept || handedOver.has(former)) continue;
      warnings.push(
        `${name} gets ${next ?? "no mount"} at ${target} in place of ${former}, so it may start without its data. That data is neither copied nor removed.`,
      );
    }
  }
  return warnings;
}

/** The data of these sources moves into the members of the recipe for PostgreSQL. */
function handedOverSources(view: StoreView, mounts: ServiceMounts): Set<string> {
  const formers = view.services().filter(({ frame }) => frame.Labels?.[FORMER_LABEL] !== undefined);
  return new Set(
    formers.flatMap(({ frame }) => mounts.get(serviceName(frame)) ?? []).map(sourceOf),
  );
}

function holdsData({ ReadOnly, Source = "", Type = "bind" }: Mount): boolean {
  return Type === "bind" ? ReadOnly !== true : Type === "volume" && Source !== "";
}

function targetOf({ Target = "" }: Mount): string {
  return withoutLastSlash(Target);
}

function sourceOf({ Source = "", Type = "bind", VolumeOptions }: Mount): string {
  if (Type === "bind") return `${withoutLastSlash(Source)} of its host`;
  if (Type !== "volume") return `a mount of the type ${Type}`;
  if (Source === "") return "an anonymous volume";
  const volume = `volume "${Source}"`;
  return VolumeOptions?.Subpath ? `${VolumeOptions.Subpath} in ${volume}` : volume;
}

function withoutLastSlash(path: string): string {
  return path.replace(/(?<=.)\/$/, "");
}
