/** Warns of data that a change takes from a service. A database would start empty, and look healthy. */
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { FORMER_LABEL } from "../../../../../shared/model/recipe.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { DIRECTORY_LABEL } from "../../../../../shared/model/volumes/directory-volumes.js";
import { containsPath } from "../../../../../shared/model/volumes/host-directories.js";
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

/**
 * @param view the state after the change
 * @param isCopied whether the change copies this directory of a host into the volume that takes its place
 */
export function mountWarnings(
  view: StoreView,
  before: ServiceMounts,
  isCopied: (path: string) => boolean,
): string[] {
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
      if (mount.Type !== "volume" && isCopied(mount.Source ?? "")) continue;
      warnings.push(
        DIRECTORY_LABEL in (mount.VolumeOptions?.Labels ?? {}) && getsFiles(view, name, target)
          ? `${name} gets the files of the project at ${target}, read-only. Anything that its tasks have written there stays in volume "${mount.Source ?? ""}".`
          : `${name} gets ${next ?? "no mount"} at ${target} in place of ${former}, so it may start without its data. That data is neither copied nor removed.`,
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

/** Whether secrets or configs are at this path, and no volume is. A mount with `:ro` becomes such files. */
function getsFiles(view: StoreView, name: string, target: string): boolean {
  const service = view.serviceByName(name);
  const template = service && view.revision(service.id, service.revision)?.template;
  const { Configs = [], Mounts = [], Secrets = [] } = template?.ContainerSpec ?? {};
  return (
    [...Configs, ...Secrets].some(({ File }) => containsPath(target, File?.Name ?? "")) &&
    !Mounts.some((mount) => holdsData(mount) && targetOf(mount) === target)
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
