/** Volumes on shared storage: every node that mounts one sees the same files. */
import type { Mount } from "../../docker-api/mount.js";
import type { TaskSpec } from "../../docker-api/task-spec.js";
import { readSetting } from "../settings/setting.js";
import { SHARED } from "../settings/table/volumes.js";
import { isLocalVolume } from "./local-volumes.js";

const NETWORK_TYPES: readonly string[] = ["ceph", "cifs", "lustre", "nfs", "nfs4", "smb3"];

/** The names of the template's shared volumes, which may contain placeholders. */
export function sharedVolumes({ ContainerSpec }: TaskSpec = {}): readonly string[] {
  return (ContainerSpec?.Mounts ?? []).filter(isSharedMount).map(({ Source = "" }) => Source);
}

/** A folder of the host may be a share or the host's own, so only a label makes it shared. */
export function isSharedMount(mount: Mount): boolean {
  if (!canBeShared(mount)) return false;
  const { DriverConfig, Labels } = mount.VolumeOptions ?? {};
  return (
    readSetting(SHARED.rows.shared, Labels) ??
    (usesPlugin(mount) || NETWORK_TYPES.includes(DriverConfig?.Options?.["type"] ?? ""))
  );
}

/** Why the label of the mount's volume is refused; undefined if it is not. */
export function sharedLabelProblem(mount: Mount): string | undefined {
  const { Labels } = mount.VolumeOptions ?? {};
  if (readSetting(SHARED.rows.shared, Labels) === true && !canBeShared(mount))
    return "x-shared (skep.shared) needs a volume of another driver, or one whose option device names a share or a directory";
  return undefined;
}

function canBeShared({ Source = "", Type, VolumeOptions }: Mount): boolean {
  const { DriverConfig: driver = {} } = VolumeOptions ?? {};
  if (Type !== "volume" || Source === "") return false;
  return !isLocalVolume(driver) && driver.Options?.["type"] !== "tmpfs";
}

export function usesPlugin({ VolumeOptions }: Mount): boolean {
  return !["", "local"].includes(VolumeOptions?.DriverConfig?.Name ?? "");
}
