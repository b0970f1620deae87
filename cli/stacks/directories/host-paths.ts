/** Decides which absolute paths are directories of hosts. Any other path is one that Compose would create. */
import type { HostPath } from "../../../shared/docker-api/host-paths.js";
import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import { containsPath, pathsOverlap } from "../../../shared/model/volumes/host-directories.js";
import type { Problems } from "../core/problems.js";
import { type BindMount, deployedMount, isDeployedAsBind } from "./bind-mounts.js";
import type { VolumeNames } from "./volume-names.js";

export interface HostPaths {
  /** The sources that stay bind mounts. */
  readonly sources: ReadonlySet<string>;
  /** The host on which a service must first start, by the service's key. */
  readonly firstHosts: ReadonlyMap<string, string>;
}

/**
 * A path that has a volume is not looked for, unless the services still run on the directory. That volume is then
 * left from a conversion that was killed or rolled back.
 * @param existing the names of the cluster's volumes
 */
export function pathsToFind(
  mounts: readonly BindMount[],
  names: VolumeNames,
  existing: ReadonlySet<string>,
): string[] {
  const absolute = mounts.filter(({ volume }) => volume.isRelative !== true);
  const isVolume = ({ source }: BindMount): boolean => {
    const key = names.keyOf(source);
    const own = [names.nameOf(key, "directory"), names.nameOf(key, "file")];
    const overlapping = absolute.filter((mount) => pathsOverlap(mount.source, source));
    if (overlapping.some((mount) => own.includes(deployedMount(mount)?.Source ?? ""))) return true;
    return own.some((name) => existing.has(name)) && !overlapping.some(isDeployedAsBind);
  };
  const volumes = absolute.filter(isVolume).map(({ source }) => source);
  const sources = absolute
    .filter(({ source }) => !volumes.some((outer) => containsPath(outer, source)))
    .filter((mount) => !isSettled(mount, absolute))
    .map(({ source }) => source);
  return [...new Set(sources)];
}

/** A deployed mount to which no service writes needs no second look. */
function isSettled(mount: BindMount, all: readonly BindMount[]): boolean {
  const isWritten = all.some(
    (other) => other.isWritable && pathsOverlap(other.source, mount.source),
  );
  return isDeployedAsBind(mount) && !isWritten;
}

export function chooseHostPaths(
  mounts: readonly BindMount[],
  found: readonly HostPath[],
  problems: Problems,
): HostPaths {
  const absolute = mounts.filter(({ volume }) => volume.isRelative !== true);
  const sources = new Set([
    ...absolute.filter((mount) => isSettled(mount, absolute)).map(({ source }) => source),
    ...found.filter(mayExist).map(({ Path }) => Path),
  ]);
  for (const mount of absolute.filter(({ isActive }) => isActive)) {
    const answer = found.find(({ Path }) => Path === mount.source);
    if (answer !== undefined) checkPath(mount, answer, found, problems);
  }
  const firstHosts = new Map<string, string>();
  for (const { deployed, key } of absolute) {
    const own = absolute.filter((mount) => mount.key === key).map(({ source }) => source);
    const host =
      commonHost(found.filter(({ Path }) => own.includes(Path))) ??
      DIRECTORIES.read(deployed?.Labels).host;
    if (host !== undefined && own.some((source) => sources.has(source))) firstHosts.set(key, host);
  }
  return { sources, firstHosts };
}

function mayExist({ Hosts, IsKnown, Unanswered }: HostPath): boolean {
  return IsKnown || Hosts.length > 0 || Unanswered.length > 0;
}

function checkPath(
  mount: BindMount,
  answer: HostPath,
  found: readonly HostPath[],
  problems: Problems,
): void {
  const { at, key, source } = mount;
  const { Hosts, Unanswered } = answer;
  if (Hosts.length === 0 && Unanswered.length > 0 && !isDeployedAsBind(mount))
    problems.warn(
      at,
      `services.${key}.volumes: ${source} stays a directory of a host, because Skep cannot ask ${Unanswered.join(", ")} whether it exists. The task cannot start without it.`,
    );
  if (mayExist(answer)) return;
  const outer = found.find((other) => other.Hosts.length > 0 && containsPath(other.Path, source));
  if (outer !== undefined)
    problems.error(
      at,
      `services.${key}.volumes: no host has ${source}, and it must be a part of ${outer.Path}, which is mounted too: create it on ${outer.Hosts.join(", ")}`,
    );
}

/** The first host that has all paths which only some hosts have. */
function commonHost(paths: readonly HostPath[]): string | undefined {
  const limited = paths.filter(({ Hosts, IsOnAllHosts }) => Hosts.length > 0 && !IsOnAllHosts);
  return limited[0]?.Hosts.find((host) => limited.every(({ Hosts }) => Hosts.includes(host)));
}
