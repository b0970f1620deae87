/** Connects the keeper of volume operations to the real nodes and to restic. Simulations replace both. */
import { RoomReader } from "../../../dispatcher/node-access/tunnels/node-rooms.js";
import type { LeaderLoop } from "../../../leader/loops/loop.js";
import type { StorageOptions } from "../backups/job-context.js";
import { ResticStorage } from "../backups/restic-storage.js";
import type { EffectOptions } from "./effects.js";
import type { NodeVolumes } from "./transport/node-volumes.js";
import { volumeOperationKeeper } from "./volume-operations.js";

interface VolumeOperationLoopOptions extends Omit<StorageOptions, "rooms" | "state"> {
  readonly volumes: NodeVolumes;
  readonly leases: EffectOptions["leases"];
  readonly stateBackup: StorageOptions["state"];
}

export function volumeOperationLoop(options: VolumeOperationLoopOptions): LeaderLoop {
  const { clock, images, logger, random, stateBackup, store, tunnels, volumes } = options;
  const rooms = new RoomReader({ tunnels, clock, logger });
  const common = { store, clock, logger, random, rooms };
  const storage = new ResticStorage({ ...common, tunnels, images, state: stateBackup });
  return volumeOperationKeeper({ ...common, nodes: volumes, storage, leases: options.leases });
}
