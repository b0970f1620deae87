/** Which volumes take the place of a host's directory, and how the deployed services mount them. */
import { posix } from "node:path";

import type { HostData } from "../../../shared/docker-api/host-data.js";
import type { Mount } from "../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import {
  containerOptions,
  targetAndOptions,
  withOptionLabels,
} from "../../../shared/model/container-options.js";
import { DIRECTORY_LABEL } from "../../../shared/model/volumes/directory-volumes.js";
import { containsPath, pathsOverlap } from "../../../shared/model/volumes/host-directories.js";
import { UsageError } from "../../errors.js";
import { bindMountsOf, isDeployedAsBind } from "../directories/bind-mounts.js";
import { looksLikeFile } from "../directories/file-kinds.js";
import { type ClusterFacts, VolumeNames } from "../directories/volume-names.js";
import type { Project } from "../project.js";
import { mountOf } from "../specs/mounts.js";

export interface Conversion {
  readonly nodeId: string;
  /** A volume comes before those inside it. */
  readonly volumes: readonly ConvertedVolume[];
  /** The names of the services that mount the directory. */
  readonly services: readonly string[];
}

interface ConvertedVolume {
  readonly path: string;
  /** The value of its label. */
  readonly directory: string;
  readonly key: string;
  readonly name: string;
}

/** @throws UsageError */
export function planConversion(
  project: Project,
  cluster: ClusterFacts,
  hostData: readonly HostData[],
  path: string,
): Conversion {
  const { deployed } = cluster;
  const all = bindMountsOf(project, deployed);
  const names = new VolumeNames(project, all, cluster);
  const binds = all.filter((mount) => isDeployedAsBind(mount));
  const outer = binds.find(({ source }) => source !== path && containsPath(source, path));
  if (outer !== undefined)
    throw new UsageError(`${path} is a part of ${outer.source}: convert that directory`);
  if (!binds.some(({ isWritable, source }) => isWritable && source === path)) {
    const others = new Set(
      binds.filter(({ isWritable }) => isWritable).map(({ source }) => source),
    );
    throw new UsageError(
      `stack ${project.name} writes to no directory ${path} that can become a volume (it has ${[...others].join(", ") || "none"})`,
    );
  }
  const inside = binds.filter(({ source }) => containsPath(path, source));
  const file = inside.find(({ source, target }) => looksLikeFile(source, target));
  if (file !== undefined)
    throw new UsageError(
      `${file.source} is mounted as a single file: copy it into the project, and mount it by a relative path`,
    );
  const volumes = [...new Set(inside.map(({ source }) => source))].sort().map((source) => {
    const key = names.keyOf(source);
    return {
      path: source,
      directory: names.pathOf(source),
      key,
      name: names.nameOf(key, "directory"),
    };
  });
  const leftover = volumes.find(({ name }) => names.exists(name));
  if (leftover !== undefined)
    throw new UsageError(
      `volume ${leftover.name} exists already, and the services do not use it: if you need nothing of it, run \`skep volume rm ${leftover.name}\``,
    );
  const users = deployed.filter((spec) => mountsOf(spec).some((mount) => isWithin(mount, path)));
  const unknown = users
    .flatMap(mountsOf)
    .find((mount) => isWithin(mount, path) && !volumes.some((volume) => isOf(mount, volume)));
  if (unknown !== undefined)
    throw new UsageError(
      `a deployed service mounts ${unknown.Source ?? ""}, which the files do not: run \`skep deploy --prune\` first`,
    );
  return { nodeId: nodeOf(hostData, path), volumes, services: users.map(({ Name = "" }) => Name) };
}

/** @throws UsageError */
function nodeOf(hostData: readonly HostData[], path: string): string {
  const holders = hostData.filter(({ Directories }) =>
    Directories.some((directory) => pathsOverlap(directory, path)),
  );
  const [nodeId, ...others] = new Set(holders.map(({ NodeID }) => NodeID));
  if (nodeId !== undefined && others.length === 0) return nodeId;
  throw new UsageError(
    nodeId === undefined
      ? `${path} ties no service to a host, so Skep does not know which host has its data`
      : `several hosts have data in ${path}, and Skep merges no files: see \`skep service relocate --help\``,
  );
}

/** The mounts are those that `skep deploy` gives the service from now on. */
export function withConvertedMounts(
  spec: ServiceSpec,
  { model, name: stack }: Project,
  { volumes }: Conversion,
): ServiceSpec {
  const definitions = new Map(
    volumes.map(({ directory, key, name }) => {
      const declared = model.volumes?.get(key);
      const labels = new Map([...(declared?.labels ?? []), [DIRECTORY_LABEL, directory]]);
      return [key, { ...declared, name, labels }];
    }),
  );
  const before = mountsOf(spec);
  const Mounts = before.flatMap((mount) => {
    const own = volumes.find((volume) => isOf(mount, volume));
    if (own === undefined) return [mount];
    const { ReadOnly, Target = "" } = mount;
    return volumes
      .filter(({ path }) => containsPath(own.path, path))
      .map(({ key, path }) => ({ key, target: posix.join(Target, posix.relative(own.path, path)) }))
      .filter(({ key, target }) => key === own.key || !before.some((one) => one.Target === target))
      .map(({ key, target }) =>
        mountOf(
          { type: "volume", source: key, target, ...(ReadOnly === true && { read_only: true }) },
          { stack, volumes: definitions },
        ),
      );
  });
  const { ContainerSpec: container = {} } = spec.TaskTemplate ?? {};
  const selinux = (containerOptions(container).selinux ?? []).filter((entry) =>
    Mounts.some(({ Target, Type }) => Type === "bind" && Target === targetAndOptions(entry)[0]),
  );
  const Labels = withOptionLabels(container.Labels, { selinux });
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Labels, Mounts } },
  };
}

function mountsOf({ TaskTemplate }: ServiceSpec): readonly Mount[] {
  return TaskTemplate?.ContainerSpec?.Mounts ?? [];
}

function isWithin({ Source = "", Type }: Mount, path: string): boolean {
  return Type === "bind" && containsPath(path, posix.resolve(Source));
}

function isOf({ Source = "", Type }: Mount, { path }: ConvertedVolume): boolean {
  return Type === "bind" && posix.resolve(Source) === path;
}
