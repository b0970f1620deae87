/** Creates the server through which this host's volumes are copied, if its engine has volumes. */
import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { Agent } from "../../worker/agent/agent.js";
import { taskOf } from "../../worker/engine/docker/container-labels.js";
import type { LogKeeper } from "../../worker/logs/log-keeper.js";
import type { DiskGuard } from "../../worker/volumes/disk-guard/disk-guard.js";
import { hostVolumes } from "../../worker/volumes/host-volumes.js";
import type { KeepLog } from "../../worker/volumes/volume-engine.js";
import type { VolumeHolds } from "../../worker/volumes/volume-holds.js";
import { VolumeServer } from "../../worker/volumes/volume-server.js";
import type { NodeIdentity } from "../identity/identity.js";
import type { HostEngine } from "./create-engine.js";

interface Options {
  readonly dataDir: string;
  readonly engineSocket: string;
  readonly hostname: string;
  readonly identity: NodeIdentity;
  readonly logs: LogKeeper;
  readonly guard: DiskGuard;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export function createVolumeServer(
  { clock, dataDir, engineSocket, guard, hostname, identity, logger, logs, random }: Options,
  { confiner, pool, volumes: list }: HostEngine,
  holds: VolumeHolds,
  isShutDown: Agent["isShutDown"],
): VolumeServer | undefined {
  if (list === undefined || pool === undefined) return undefined;
  const { clusterId, nodeId } = identity.node;
  const client = new EngineClient(() => engineSocket, clock);
  const shared = { holds, clock, logger, random: random.fork("volumes") };
  const host = { client, dataDir, identity: { clusterId, nodeId, hostname }, isShutDown, list };
  const keepLog: KeepLog = async (labels) => {
    const taskId = taskOf(labels, identity.node);
    if (taskId !== undefined) await logs.flush(taskId);
  };
  const trust = { kind: "member", identity } as const;
  return new VolumeServer({
    ...shared,
    ...hostVolumes({ ...shared, ...host, confiner, guard, keepLog, pool }),
    trust,
  });
}
