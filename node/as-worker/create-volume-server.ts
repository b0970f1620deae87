/** Creates the parts through which this host's volumes are copied, if its engine has volumes. */
import type { PoolDescription } from "../../shared/docker-api/pool.js";
import { EngineClient } from "../../shared/engine/engine-client.js";
import { CLUSTER_PORT } from "../../shared/rpc/host-port.js";
import type { Agent } from "../../worker/agent/agent.js";
import { taskOf } from "../../worker/engine/docker/container-labels.js";
import type { LogKeeper } from "../../worker/logs/log-keeper.js";
import type { DiskGuard } from "../../worker/volumes/disk-guard/disk-guard.js";
import { hostVolumes } from "../../worker/volumes/host-volumes.js";
import type { HostPool } from "../../worker/volumes/pool/host-pool.js";
import type { HostRounds } from "../../worker/volumes/standby/host-rounds.js";
import type { KeepLog } from "../../worker/volumes/volume-engine.js";
import type { VolumeHolds } from "../../worker/volumes/volume-holds.js";
import { VolumeServer } from "../../worker/volumes/volume-server.js";
import type { HostEngine } from "./create-engine.js";
import { createRounds, type RoundParts } from "./create-rounds.js";
import type { WorkerOptions } from "./worker-options.js";

interface Parts extends Pick<RoundParts, "assigned" | "fence"> {
  readonly holds: VolumeHolds;
  readonly logs: LogKeeper;
  readonly guard: DiskGuard;
  readonly agent: () => Agent;
}

export interface VolumeParts {
  readonly server: VolumeServer;
  readonly rounds: HostRounds;
}

export function createVolumeServer(
  options: WorkerOptions,
  { confiner, pool, volumes: list }: HostEngine,
  { agent, assigned, fence, guard, holds, logs }: Parts,
): VolumeParts | undefined {
  if (list === undefined || pool === undefined) return undefined;
  const { clock, dataDir, engineSocket, hostname, identity, logger, random } = options;
  const { clusterId, nodeId } = identity.node;
  const client = new EngineClient(() => engineSocket, clock);
  const shared = { holds, clock, logger, random: random.fork("volumes") };
  const isShutDown: Agent["isShutDown"] = (taskId) => agent().isShutDown(taskId);
  const host = { client, dataDir, identity: { clusterId, nodeId, hostname }, isShutDown, list };
  const keepLog: KeepLog = async (labels) => {
    const taskId = taskOf(labels, identity.node);
    if (taskId !== undefined) await logs.flush(taskId);
  };
  const { users, ...volumes } = hostVolumes({ ...shared, ...host, confiner, guard, keepLog, pool });
  const rounds = createRounds(options, {
    assigned,
    fence,
    holds,
    users,
    snapshots: pool.snapshots,
    onChange: () => agent().hostChanged(),
  });
  const trust = { kind: "member", identity } as const;
  return { rounds, server: new VolumeServer({ ...shared, ...volumes, rounds, trust }) };
}

/** @param portProblem why other nodes cannot call this one, which then cannot receive rounds */
export function describePool(
  pool: HostPool | undefined,
  { peers, probePort }: Pick<WorkerOptions, "peers" | "probePort">,
): PoolDescription {
  if (pool === undefined)
    return { Unavailable: "the host runs its tasks as processes: install Docker" };
  return {
    ...(peers?.problem !== undefined && { Unavailable: peers.problem }),
    ...(probePort !== CLUSTER_PORT && { Port: probePort }),
    ...pool.description,
  };
}
