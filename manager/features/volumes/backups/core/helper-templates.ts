/** The task templates of the helper services in which an operation runs its commands. */
import { GIB } from "../../../../../shared/core/bytes.js";
import { SECOND_NS } from "../../../../../shared/core/time.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import type { RepositorySettings } from "../../../../../shared/model/backup.js";
import {
  DISK_GUARD_LABEL,
  type NodeRoom,
  spareBytes,
} from "../../../../../shared/model/disk-room.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import { formatHash, stableHash } from "../../../../../shared/model/stable-hash.js";
import { ANONYMOUS_VOLUMES_LABEL } from "../../../../../shared/model/volumes/anonymous-volumes.js";
import { isFileMount } from "../../../../../shared/model/volumes/file-volumes.js";

export const REPOSITORY_FOLDER = "/repository";

/** The main process of restic's helper. At a stop, it gives restic the time to remove its lock, without any manager. */
const IDLE = `finish() {
  for process in /proc/[0-9]*; do
    read -r name <$process/comm && [ "$name" = restic ] && kill \${process#/proc/} || continue
    while [ -e $process ]; do sleep 0.1; done
  done
  exit 0
}
trap finish TERM; sleep 2147483647 & wait`;

/**
 * The engine would create a missing volume, and that empty volume would become the newest backup. It reads the
 * driver's options only when it creates a volume, and then refuses this option with a message that quotes it.
 */
const MUST_EXIST = { Name: "local", Options: { "the volume does not exist": "" } };

/** The repository as restic finds it in its container. */
export function repositoryInHelper({ repository }: RepositorySettings): string {
  return repository.startsWith("/") ? REPOSITORY_FOLDER : repository;
}

export function repositoryMounts({ repository: Source }: RepositorySettings): Mount[] {
  return Source.startsWith("/") ? [{ Type: "bind", Source, Target: REPOSITORY_FOLDER }] : [];
}

export interface HelperVolume {
  readonly name: string;
  readonly path: string;
  readonly access: "read" | "write";
  /** The service's mount of a shared volume, with whose options any node can create it. */
  readonly share?: Mount | undefined;
}

/** restic needs this room for the packs that it is uploading, and for its cache for a repository of usual size. */
const TEMPORARY_BYTES = GIB;

/** Where restic has its temporary files. In memory, it does without a cache. */
export type TemporaryFiles = "disk" | "memory";

/** A disk that runs short is a reason for a backup, and must not prevent it. */
export function temporaryFilesFor(room: NodeRoom | undefined): TemporaryFiles {
  return room !== undefined && spareBytes(room.Containers) < TEMPORARY_BYTES ? "memory" : "disk";
}

export interface ResticPlace {
  readonly nodeId: NodeId;
  readonly key: string;
  readonly temporaryFiles: TemporaryFiles;
}

/**
 * On the host's network, restic reaches what the host reaches, and operators cannot enter its container.
 * restic removes a lock of its own host name if it sees no such process. So only helpers that never run at
 * the same time share a name: those of one key on one node.
 */
export function resticTemplate(
  settings: RepositorySettings,
  { nodeId, key, temporaryFiles }: ResticPlace,
  volumes: readonly HelperVolume[],
): TaskSpec {
  const Mounts = repositoryMounts(settings);
  for (const { access, name: Source, path: Target, share } of volumes) {
    const { DriverConfig = MUST_EXIST, Labels } = share?.VolumeOptions ?? {};
    const VolumeOptions = { NoCopy: true, DriverConfig, ...(Labels && { Labels }) };
    Mounts.push({ Type: "volume", Source, Target, ReadOnly: access === "read", VolumeOptions });
  }
  if (temporaryFiles === "memory") Mounts.push({ Type: "tmpfs", Target: "/tmp" });
  const fillsVolume = volumes.some(({ access, share }) => access === "write" && !share);
  const guardedAs = fillsVolume || temporaryFiles === "disk" ? "writer" : "reader";
  return {
    ContainerSpec: {
      Image: settings.image,
      Labels: { [DISK_GUARD_LABEL]: guardedAs },
      Command: ["sh", "-c", IDLE],
      Hostname: `skep-${nodeId}-${formatHash(stableHash(key))}`,
      User: "0",
      // Without it, the kernel hides the attributes `trusted.*`, and refuses to set most of `security.*`.
      ...(volumes.length > 0 && { CapabilityAdd: ["CAP_SYS_ADMIN"] }),
      StopSignal: "SIGTERM",
      StopGracePeriod: 10 * SECOND_NS,
      Healthcheck: { Test: ["NONE"] },
      Mounts,
    },
    Networks: [{ Target: "host" }],
    Placement: onlyOn(nodeId),
  };
}

/** Servers put their sockets in these directories. Through a bind mount of such a directory, a load would reach the real server. */
const SOCKET_FOLDER = /^(?:\/tmp|(?:\/var)?\/run(?:\/(?!secrets)[\w-]+)?)\/?$/;

export interface RestoredVolume {
  /** The source of the service's mount, which may have placeholders. */
  readonly source: string;
  /** The name of the engine's volume that has the restored data. */
  readonly name: string;
  /** A command may write to its volume even if the service only reads it. */
  readonly hasCommand: boolean;
}

/**
 * The template of a copy of the service, which runs on restored volumes. The copy has no network and writes to no
 * other storage, so it cannot act on the real data. It reserves nothing, because it runs beside the real task. Its
 * node removes it when a disk runs short.
 */
export function serviceCopyTemplate(
  { ContainerSpec = {}, Resources }: TaskSpec,
  nodeId: NodeId,
  restored: readonly RestoredVolume[],
): TaskSpec {
  const Mounts = (ContainerSpec.Mounts ?? [])
    .filter((mount) => !isSocket(mount))
    // An empty directory cannot take the place of a file.
    .filter(
      (mount) => !isFileMount(mount) || restored.some(({ source }) => source === mount.Source),
    )
    .map((mount) => mountInCopy(mount, restored));
  const Labels = {
    ...ContainerSpec.Labels,
    [ANONYMOUS_VOLUMES_LABEL]: "renew",
    [DISK_GUARD_LABEL]: "writer",
  };
  return {
    ContainerSpec: { ...ContainerSpec, Labels, Mounts },
    ...(Resources?.Limits && { Resources: { Limits: Resources.Limits } }),
    Networks: [{ Target: "none" }],
    Placement: onlyOn(nodeId),
  };
}

/** A socket, such as the engine's, accepts commands even if it is mounted read-only. */
function isSocket({ Source = "", Type }: Mount): boolean {
  return Type !== "volume" && Source.endsWith(".sock");
}

function mountInCopy(mount: Mount, restored: readonly RestoredVolume[]): Mount {
  if (mount.Type === "tmpfs") return mount;
  if (mount.Type !== "volume") return { ...mount, ReadOnly: true };
  const volume = restored.find(({ source }) => source === mount.Source);
  // A volume that was not restored is replaced by an empty, anonymous volume.
  if (volume === undefined) return { Type: "volume", Target: mount.Target ?? "" };
  // The restored volume is local, and a node refuses a local volume whose labels declare a share.
  const { DriverConfig: _driver, Labels: _labels, ...VolumeOptions } = mount.VolumeOptions ?? {};
  const { ReadOnly: _readOnly, ...writable } = mount;
  return { ...(volume.hasCommand ? writable : mount), Source: volume.name, VolumeOptions };
}

/** Replaces the bind mounts of directories for sockets with empty volumes. */
export function withOwnSocketFolders(template: TaskSpec): TaskSpec {
  const Mounts = (template.ContainerSpec?.Mounts ?? []).map((mount): Mount => {
    const { Target = "", Type = "bind" } = mount;
    return Type === "bind" && SOCKET_FOLDER.test(Target) ? { Type: "volume", Target } : mount;
  });
  return { ...template, ContainerSpec: { ...template.ContainerSpec, Mounts } };
}

/** A member of a replicated service learns from the variable that it must start without the others. */
export function forVerification(template: TaskSpec): TaskSpec {
  const { Env = [] } = template.ContainerSpec ?? {};
  const others = Env.filter((variable) => !variable.startsWith("SKEP_VERIFICATION="));
  return {
    ...template,
    ContainerSpec: { ...template.ContainerSpec, Env: [...others, "SKEP_VERIFICATION=1"] },
  };
}

function onlyOn(nodeId: NodeId): NonNullable<TaskSpec["Placement"]> {
  return { Constraints: [`node.id==${nodeId}`] };
}
