/** Rewrites the bind mounts of a project as the mounts of their volumes. */
import { posix } from "node:path";

import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import { DIRECTORY_LABEL } from "../../../shared/model/volumes/directory-volumes.js";
import { VOLUME_FILE } from "../../../shared/model/volumes/file-volumes.js";
import { containsPath } from "../../../shared/model/volumes/host-directories.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import type { ServiceVolume } from "../schema/volumes.js";
import { type BindMount, deployedMounts, targetsOf } from "./bind-mounts.js";
import { deployedSettings, type DirectoryVolume } from "./choose-content.js";
import type { ChosenVolumes } from "./choose-volumes.js";
import type { HostPaths } from "./host-paths.js";
import type { VolumeNames } from "./volume-names.js";

export interface Replacements extends Pick<ChosenVolumes, "subpaths"> {
  readonly mounts: readonly BindMount[];
  readonly volumes: readonly DirectoryVolume[];
  readonly hostPaths: HostPaths;
  readonly names: VolumeNames;
}

export function withReplacedMounts(model: ComposeFile, replacements: Replacements): ComposeFile {
  const services = new Map<string, ComposeService>();
  for (const [key, service] of model.services ?? []) {
    const volumes = service.volumes?.flatMap((volume) => {
      const mount = replacements.mounts.find((one) => one.key === key && one.volume === volume);
      return mount === undefined ? [volume] : replace(mount, replacements);
    });
    const host = replacements.hostPaths.firstHosts.get(key);
    services.set(key, withFirstHost({ ...service, ...(volumes && { volumes }) }, host));
  }
  const volumes = new Map(model.volumes);
  for (const { key, name } of replacements.volumes) volumes.set(key, { ...volumes.get(key), name });
  return { ...model, services, volumes };
}

function replace(mount: BindMount, replacements: Replacements): ServiceVolume[] {
  const { hostPaths, names, subpaths, volumes } = replacements;
  const { source, target } = mount;
  if (hostPaths.sources.has(source) && mount.volume.isRelative !== true) return [mount.volume];
  const inner = volumes
    .filter((volume) => volume.source !== source && containsPath(source, volume.source))
    .map((volume) => ({ volume, path: posix.join(target, posix.relative(source, volume.source)) }))
    .filter(({ path }) => !isHidden(mount, path))
    .map(({ path, volume }) => volumeMount(volume, mount, path));
  const own = volumes.find((volume) => volume.source === source);
  if (own !== undefined) return [volumeMount(own, mount, target), ...inner];
  const outer = subpaths.get(source);
  const found = names.isOfProject(source) ? "in-project" : "nowhere";
  if (outer === undefined)
    return [{ ...mount.volume, found, volumeKey: names.keyOf(source) }, ...inner];
  const volume = { nocopy: true, subpath: posix.relative(outer.source, source) };
  return [{ type: "volume", source: outer.key, target, volume, ...accessOf(mount) }, ...inner];
}

/** Whether another mount of the service is at this path inside the mount, or above it. */
function isHidden({ service, target }: BindMount, path: string): boolean {
  return targetsOf(service).some(
    (other) => other.startsWith(`${target}/`) && containsPath(other, path),
  );
}

function volumeMount(volume: DirectoryVolume, mount: BindMount, target: string): ServiceVolume {
  const { key, name, path, settings, shape, source, untracked } = volume;
  const deployed = deployedMounts(mount).find(({ Source }) => Source === name);
  // The engine would give an empty volume the owner of the image's directory, and not that of the project's.
  const keepsOwner = deployed === undefined ? volume.isEmpty : deployed.VolumeOptions?.NoCopy;
  // A label would restart a service of release 0.5.0.
  const label = deployed === undefined ? path : deployed.VolumeOptions?.Labels?.[DIRECTORY_LABEL];
  const hasSettings = settings.length > 0 || deployedSettings(volume).length > 0;
  return {
    type: "volume",
    source: key,
    target,
    ...accessOf(mount),
    volume: {
      ...(label !== undefined && { labels: new Map([[DIRECTORY_LABEL, label]]) }),
      ...(keepsOwner === true && { nocopy: true }),
      ...(shape === "file" && { nocopy: true, subpath: VOLUME_FILE }),
    },
    ...(hasSettings && { settings: { source, paths: settings, untracked } }),
  };
}

function accessOf({ isWritable }: BindMount): Pick<ServiceVolume, "read_only"> {
  return isWritable ? {} : { read_only: true };
}

function withFirstHost(service: ComposeService, host: string | undefined): ComposeService {
  if (host === undefined) return service;
  const labels = new Map([...(service.deploy?.labels ?? []), [DIRECTORIES.labels.host, host]]);
  return { ...service, deploy: { ...service.deploy, labels } };
}
