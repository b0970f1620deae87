/**
 * Replaces the folders that Compose would create for a bind mount by named volumes. They have no
 * content yet, so nothing is left behind.
 */
import { existsSync } from "node:fs";
import { extname, relative, sep } from "node:path";

import type { Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import { shownPath } from "../project-files.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import type { ServiceVolume } from "../schema/volumes.js";
import { slug } from "../specs/stack-names.js";

export function withDataVolumes(project: Project, problems: Problems): ComposeFile {
  const { model, root } = project;
  const folders = newFolders(project);
  const services = new Map<string, ComposeService>();
  for (const [name, service] of model.services ?? []) {
    const replace = (volume: ServiceVolume, index: number): ServiceVolume => {
      const { isRelative, read_only, source = "", target = "" } = volume;
      const key = isRelative === true ? folders.get(source) : undefined;
      if (key === undefined) return volume;
      problems.warn(
        positionOf(root, ["services", name, "volumes", index]),
        `services.${name}.volumes: ${shownPath(source)} does not exist, so the volume ${key} takes its place; write ${key}:${target} instead, and add ${key} to the top-level volumes`,
      );
      return { type: "volume", source: key, target, ...(read_only === true && { read_only }) };
    };
    services.set(name, { ...service, volumes: (service.volumes ?? []).map(replace) });
  }
  const added = [...folders.values()].map((key) => [key, {}] as const);
  return { ...model, services, volumes: new Map([...(model.volumes ?? []), ...added]) };
}

/** Derives the key of a folder's volume from the folder's path within the project. */
export function volumeKeyOf({ folder }: Project, source: string): string {
  return slug(relative(folder, source));
}

/**
 * Maps each missing folder to the key of the volume that replaces it. A folder is left out if a
 * volume would behave differently, for example because another mount lies within it.
 */
function newFolders(project: Project): Map<string, string> {
  const { services = new Map<string, ComposeService>(), volumes } = project.model;
  const mounts = [...services.values()]
    .flatMap((service) => service.volumes ?? [])
    .filter(({ isRelative }) => isRelative === true);
  const folders = new Map<string, string>();
  for (const { bind, read_only: isReadOnly, source = "" } of mounts) {
    const key = volumeKeyOf(project, source);
    const isCreated = isReadOnly !== true && bind?.create_host_path !== false;
    // A missing file such as `nginx.conf` is a mistake, not a folder for data.
    if (!isCreated || extname(source) !== "" || existsSync(source)) continue;
    const clashes = ({ source: other = "" }: ServiceVolume): boolean =>
      other !== source &&
      (other.startsWith(source + sep) ||
        source.startsWith(other + sep) ||
        volumeKeyOf(project, other) === key);
    if (volumes?.has(key) !== true && !mounts.some(clashes)) folders.set(source, key);
  }
  return folders;
}
