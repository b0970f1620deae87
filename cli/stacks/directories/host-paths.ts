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

/** A deployed volume is not looked for on the hosts. */
export function pathsToFind(mounts: readonly BindMount[], names: VolumeNames): string[] {
  const absolute = mounts.filter(({ volume }) => volume.isRelative !== true);
  const deployed = absolute.filter((mount) => isDeployedAsVolume(mount, names));
  const sources = absolute
    .filter(
      ({ source }) =>
        !deployed.some((other) => pathsOverlap(other.source, source) && isInVolume(source, names)),
    )
    .filter((mount) => !isSettled(mount, absolute))
    .map(({ source }) => source);
  return [...new Set(sources)];
}

function isDeployedAsVolume(mount: BindMount, names: VolumeNames): boolean {
  return deployedMount(mount)?.Type === "volume" && isInVolume(mount.source, names);
}

function isInVolume(source: string, names: VolumeNames): boolean {
  return names.labelledSources.some((outer) => containsPath(outer, source));
}

/**
 * A volume takes precedence over the directory from which it was converted. That does not hold while services run
 * on the directory, as they do after a conversion that was killed or rolled back.
 */
export function withoutConverted(
  found: readonly HostPath[],
  mounts: readonly BindMount[],
  names: VolumeNames,
  problems: Problems,
): HostPath[] {
  const isConverted = ({ Path }: HostPath): boolean =>
    isInVolume(Path, names) &&
    !mounts.some((mount) => pathsOverlap(mount.source, Path) && isDeployedAsBind(mount));
  for (const { Hosts, IsKnown, Path } of found.filter(isConverted)) {
    const mount = mounts.find(({ isActive, source }) => isActive && source === Path);
    if (mount === undefined || !(IsKnown || Hosts.length > 0)) continue;
    problems.warn(
      mount.at,
      `services.${mount.key}.volumes: ${Path} is both a directory of a host and a volume, and the service gets the volume. To use the directory, add \`x-directories: { stay: true }\`.`,
    );
  }
  return found.filter((answer) => !isConverted(answer));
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
