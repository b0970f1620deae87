/** The bind mounts of a project, and what the deployed services have in their place. */
import { posix } from "node:path";

import type { Mount } from "../../../shared/docker-api/mount.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { DIRECTORIES } from "../../../shared/model/settings/table/volumes.js";
import { directoryOf, pathsOverlap } from "../../../shared/model/volumes/host-directories.js";
import { type Position, positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeService } from "../schema/service.js";
import type { ServiceVolume } from "../schema/volumes.js";
import { scopedName } from "../specs/stack-names.js";

export interface BindMount {
  /** The key of its service. */
  readonly key: string;
  readonly service: ComposeService;
  readonly volume: ServiceVolume;
  /** Absolute, also if the file has a relative path. */
  readonly source: string;
  readonly target: string;
  readonly isWritable: boolean;
  /** The services of inactive profiles count too, so that activating them changes no volume. */
  readonly isActive: boolean;
  readonly at: Position;
  /** Its service, if that is deployed. */
  readonly deployed: ServiceSpec | undefined;
}

/** Leaves out the paths that can only mean a host's own files, such as `/etc/localtime`. */
export function bindMountsOf(project: Project, deployed: readonly ServiceSpec[]): BindMount[] {
  const { declaredServices = [], model, name, root } = project;
  const services = new Map([...declaredServices, ...(model.services ?? [])]);
  const mounts: BindMount[] = [];
  for (const [key, service] of services) {
    for (const [index, volume] of (service.volumes ?? []).entries()) {
      const { isRelative, read_only: isReadOnly, source = "", target = "", type } = volume;
      if (type !== "bind" || source.includes("{{")) continue;
      if (isRelative !== true && directoryOf({ Source: source }) === undefined) continue;
      mounts.push({
        key,
        service,
        volume,
        source: posix.resolve(source),
        target: posix.resolve(target),
        isWritable: isReadOnly !== true,
        isActive: model.services?.has(key) === true,
        at: positionOf(root, ["services", key, "volumes", index]),
        deployed: deployed.find(({ Name }) => Name === scopedName(name, key)),
      });
    }
  }
  const ofHosts = mounts.filter(asksForHost);
  return mounts.filter(
    ({ source, volume }) =>
      volume.isRelative === true || !ofHosts.some((other) => pathsOverlap(other.source, source)),
  );
}

/** These settings make sense only for a directory of a host. */
function asksForHost({ service, volume }: BindMount): boolean {
  if (volume.isRelative === true) return false;
  const { labels } = service.deploy ?? {};
  return (
    "x-directories" in service ||
    Object.values(DIRECTORIES.labels).some((label) => labels?.has(label) === true) ||
    volume.bind?.propagation !== undefined ||
    volume.bind?.create_host_path === false
  );
}

export function deployedMounts({ deployed }: BindMount): readonly Mount[] {
  return deployed?.TaskTemplate?.ContainerSpec?.Mounts ?? [];
}

/** What the deployed service mounts at the same target. */
export function deployedMount(mount: BindMount): Mount | undefined {
  return deployedMounts(mount).find(({ Target = "" }) => posix.resolve(Target) === mount.target);
}

export function isDeployedAsBind(mount: BindMount): boolean {
  const { Source = "", Type } = deployedMount(mount) ?? {};
  return Type === "bind" && posix.resolve(Source) === mount.source;
}

/** Whether the deployed service has the file as a read-only config or secret. */
export function isDeployedAsShipped(mount: BindMount): boolean {
  const { Configs = [], Secrets = [] } = mount.deployed?.TaskTemplate?.ContainerSpec ?? {};
  const isShipped = [...Configs, ...Secrets].some(({ File }) => File?.Name === mount.target);
  return isShipped && deployedMount(mount) === undefined;
}

/** The paths at which a service has something else than its image's files. */
export function targetsOf({
  configs = [],
  secrets = [],
  tmpfs = [],
  volumes = [],
}: ComposeService): string[] {
  const targets = [...configs, ...secrets, ...volumes]
    .map(({ target }) => target)
    .filter((target) => target !== undefined);
  return [...targets, ...tmpfs.map((entry) => entry.replace(/:.*/, ""))].map((path) =>
    posix.resolve(path),
  );
}
