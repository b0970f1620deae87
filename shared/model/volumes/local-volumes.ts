/**
 * Volumes whose content exists on one node only: named volumes of the engine's own driver. The
 * tasks of a slot return to the node that has them, unless a label of the service disables it.
 */
import type { Driver } from "../../docker-api/driver.js";
import type { Mount } from "../../docker-api/mount.js";
import type { TaskSpec } from "../../docker-api/task-spec.js";
import type { Service } from "../service.js";
import { type Labels, readSetting } from "../settings/setting.js";
import { VOLUMES } from "../settings/table/volumes.js";

export const VOLUMES_STAY_LABEL = VOLUMES.labels.stay;

/** Label of volumes that were created for a task: `db.1`, its service and slot. */
export const VOLUME_SLOT_LABEL = "skep.slot";

/** Label of volumes that were restored to replace all earlier copies: the time, in RFC 3339. */
export const VOLUME_RESTORED_LABEL = "skep.restored";

/** Label of volumes that continue the content of another copy or of a backup: its lineage, which may be empty. */
export const VOLUME_LINEAGE_LABEL = "skep.lineage";

/** Label of volumes with the id of the copy, which outlasts a change of its name and of the node's id. */
export const VOLUME_COPY_LABEL = "skep.copy";

/** The name contains the task's id: each task has a volume of its own. */
const PER_TASK = /\{\{[^{}]*\.Task\.(?:ID|Name)\b/;

export function isPerTask(source: string): boolean {
  return PER_TASK.test(source);
}

/** @param labels of the service */
export function volumesStay(labels: Labels | undefined): boolean {
  return readSetting(VOLUMES.rows.stay, labels) === true;
}

/** @param labels of the service */
export function volumesAreReplicated(labels: Labels | undefined): boolean {
  return readSetting(VOLUMES.rows.replicated, labels) === true;
}

/** Whether the service's only task stays with its volumes. Otherwise each host has its own volume. */
export function hasOneCopy({ frame }: Service): boolean {
  const { Replicated: replicated, ReplicatedJob: job } = frame.Mode ?? {};
  const slots = replicated?.Replicas ?? job?.TotalCompletions ?? Infinity;
  return slots <= 1 && volumesStay(frame.Labels);
}

/** The names of the template's local volumes, which may contain placeholders. */
export function localVolumes({ ContainerSpec }: TaskSpec): readonly string[] {
  return (ContainerSpec?.Mounts ?? []).filter(isLocalMount).map(({ Source = "" }) => Source);
}

function isLocalMount({ Source = "", Type, VolumeOptions }: Mount): boolean {
  const isNamed = Type === "volume" && Source !== "" && !isPerTask(Source);
  return isNamed && isLocalVolume(VolumeOptions?.DriverConfig ?? {});
}

export function writableVolumes({ ContainerSpec }: TaskSpec = {}): readonly string[] {
  const Mounts = (ContainerSpec?.Mounts ?? []).filter(({ ReadOnly }) => ReadOnly !== true);
  return localVolumes({ ContainerSpec: { Mounts } });
}

/**
 * With the option `device` the local driver mounts something else: a share, a folder, a file system
 * in memory, or a disk of the host. Only the last one has content that stays on the node.
 */
export function isLocalVolume({ Name = "", Options }: Driver): boolean {
  const device = Options?.["device"] ?? "";
  return (Name === "" || Name === "local") && (device === "" || device.startsWith("/dev/"));
}

/** Whether the name has the form of a kept or a scratch copy, which only administrators may mount. */
export function isReservedVolumeName(name: string): boolean {
  return /\.(?:kept|scratch)-[a-z\d]{8}$/.test(name);
}
