/**
 * The engine ignores the driver and the options of a mount whose volume exists. A volume that was local
 * before would so stay local, while the managers believe that all nodes see its files.
 */
import { isDeepStrictEqual } from "node:util";

import type Docker from "dockerode";

import type { Mount } from "../../../shared/docker-api/mount.js";
import { isMissing } from "../../../shared/engine/response-status.js";
import { TaskRefusedError } from "../../../shared/errors/engine-errors.js";
import { readSetting } from "../../../shared/model/settings/setting.js";
import { SHARED } from "../../../shared/model/settings/table/volumes.js";
import { usesPlugin } from "../../../shared/model/volumes/shared-volumes.js";
import type { ContainerConfig } from "./container-config.js";

/**
 * Refuses a shared volume that exists with other options. Only volumes with the label are checked,
 * because other services may rely on Docker's behaviour.
 * @throws TaskRefusedError
 */
export async function checkShares(docker: Docker, config: ContainerConfig): Promise<void> {
  const { Mounts = [] } = (config["HostConfig"] ?? {}) as { readonly Mounts?: readonly Mount[] };
  for (const mount of Mounts) {
    if (readSetting(SHARED.rows.shared, mount.VolumeOptions?.Labels) !== true) continue;
    if (await existsDifferently(docker, mount))
      throw new TaskRefusedError(
        `this node already has the volume ${mount.Source ?? ""} with other options, so the task would not get the share: give the shared volume a new name`,
      );
  }
}

async function existsDifferently(docker: Docker, mount: Mount): Promise<boolean> {
  try {
    const { Driver, Options } = await docker.getVolume(mount.Source ?? "").inspect();
    // A plugin's volume has its options only on the host that created it.
    if (usesPlugin(mount)) return Driver === "local";
    return !isDeepStrictEqual(Options, { ...mount.VolumeOptions?.DriverConfig?.Options });
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}
