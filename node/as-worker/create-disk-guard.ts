/** Creates the components that keep Skep's own work from filling this host's disks. */
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Agent } from "../../worker/agent/agent.js";
import { DEFAULT_DISK_LIMITS } from "../../worker/disk/core/disk-space.js";
import { hostDisks } from "../../worker/disk/disks.js";
import type { Engine } from "../../worker/engine/engine.js";
import { KernelFiles } from "../../worker/protection/kernel-files.js";
import { DiskGuard } from "../../worker/volumes/disk-guard/disk-guard.js";
import { GuardedTasks } from "../../worker/volumes/disk-guard/guarded-tasks.js";
import { RoomRequests } from "../../worker/volumes/disk-guard/room-requests.js";
import { VolumeEngine } from "../../worker/volumes/volume-engine.js";
import { volumeSize } from "../../worker/volumes/volume-size.js";
import type { HostEngine } from "./create-engine.js";
import type { WorkerOptions } from "./worker-options.js";

export interface GuardParts {
  readonly guard: DiskGuard;
  /** The host's engine, with the guard on its tasks. */
  readonly engine: Engine;
  readonly requests: RoomRequests;
}

export function createDiskGuard(
  options: WorkerOptions,
  host: HostEngine,
  agent: () => Agent,
): GuardParts {
  const { clock, diskLimits: limits = DEFAULT_DISK_LIMITS, engineSocket, hostname } = options;
  const engineFolders = host.dataFolders;
  const guard = new DiskGuard({ engineFolders, disks: hostDisks, limits, hostname, clock });
  const tasks = new GuardedTasks({
    engine: host.engine,
    guard,
    templateOf: (taskId) => agent().tasks.get(taskId)?.template,
    kernel: new KernelFiles(),
    clock,
    logger: options.logger.child({ part: "disk" }),
  });
  const client = new EngineClient(() => engineSocket, clock);
  const volumes = new VolumeEngine(client, options.identity.node.nodeId, {
    confiner: host.confiner,
  });
  const requests = new RoomRequests({
    guard,
    pool: host.pool,
    tasks,
    sizeOf: (name, signal) => volumeSize(volumes, name, signal),
  });
  return { guard, engine: tasks.engine, requests };
}
