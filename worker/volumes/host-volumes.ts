/** Connects the parts that work on the volumes of a host. */
import { join } from "node:path";

import type { EngineClient } from "../../shared/engine/engine-client.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Confiner } from "../engine/docker/confiner.js";
import type { EngineIdentity } from "../engine/engine.js";
import { Copier, type CopierOptions } from "./copier.js";
import type { HostPool } from "./pool/host-pool.js";
import { VolumeContent, type VolumeContentOptions } from "./volume-content.js";
import { VolumeCopies } from "./volume-copies.js";
import { type KeepLog, VolumeEngine } from "./volume-engine.js";
import type { VolumeHolds } from "./volume-holds.js";
import { VolumeUsers } from "./volume-users.js";

interface HostVolumesOptions extends Pick<VolumeContentOptions, "isShutDown" | "list" | "random"> {
  readonly client: EngineClient;
  readonly identity: EngineIdentity;
  /** They keep tasks from starting on a volume during an operation. */
  readonly holds: VolumeHolds;
  /** Saves the log of a task's container before the container is removed. */
  readonly keepLog?: KeepLog;
  readonly dataDir: string;
  /** Stops a copy or a backup before the disk is full. */
  readonly guard: CopierOptions["guard"];
  readonly pool: HostPool;
  /** Keeps helper containers from taking what the host needs. */
  readonly confiner?: Confiner | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function hostVolumes(options: HostVolumesOptions): {
  readonly content: VolumeContent;
  readonly copies: VolumeCopies;
  readonly users: VolumeUsers;
} {
  const { client, clock, confiner, dataDir, guard, keepLog, pool } = options;
  const { clusterId, hostname, nodeId } = options.identity;
  const engine = new VolumeEngine(client, nodeId, {
    confiner,
    keepLog,
    beforeMount: (names, signal) => pool.tasks.attachFor(names, signal),
  });
  const directory = join(dataDir, "worker", "copies");
  const copier = new Copier({ engine, guard, hostname, directory });
  const users = new VolumeUsers({ engine, clusterId, clock });
  return {
    content: new VolumeContent({ ...options, engine, copier }),
    copies: new VolumeCopies({ ...options, engine, copier, users }),
    users,
  };
}
