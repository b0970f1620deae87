/** Creates the engine that runs this host's tasks, and the parts that depend on its kind. */
import { join } from "node:path";

import { EngineClient } from "../../shared/engine/engine-client.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { ApiSocket } from "../../worker/api-socket/api-socket.js";
import type { ContainerRequests } from "../../worker/container-api/container-api.js";
import { DockerRequests } from "../../worker/container-api/docker-requests.js";
import { ProcessRequests } from "../../worker/container-api/process-requests.js";
import { DEFAULT_DISK_LIMITS, type DiskLimits } from "../../worker/disk/core/disk-space.js";
import { hostDisks } from "../../worker/disk/disks.js";
import { PulledImages } from "../../worker/disk/pulled-images.js";
import { AnonymousVolumes } from "../../worker/engine/docker/anonymous-volumes.js";
import type { AttachedContainers } from "../../worker/engine/docker/attached-containers.js";
import type { Confiner } from "../../worker/engine/docker/confiner.js";
import { DockerEngine } from "../../worker/engine/docker/docker-engine.js";
import type { PrivilegedTasks } from "../../worker/engine/docker/engine-description.js";
import { VolumeList } from "../../worker/engine/docker/volume-list.js";
import type { Engine, EngineIdentity, LogSource, UsageSource } from "../../worker/engine/engine.js";
import { ProcessEngine } from "../../worker/engine/process/process-engine.js";
import type { ClusterImages } from "../../worker/images/cluster-images.js";
import type { NetworkCapability } from "../../worker/network/core/network-capability.js";
import type { NetworkPlane } from "../../worker/network/network-plane.js";
import { ProjectMounts } from "../../worker/volumes/mounts/project-mounts.js";
import { HostPool } from "../../worker/volumes/pool/host-pool.js";
import { VolumeEngine } from "../../worker/volumes/volume-engine.js";
import type { EngineKind } from "../data-folder/node-settings.js";
import { API_SOCKET_PROGRAM } from "../helper-programs.js";

export interface HostEngine {
  /** Answers managers about containers of tasks. */
  readonly containerRequests: ContainerRequests;
  readonly engine: Engine & LogSource & UsageSource;
  /** The confiner names the cgroup of all tasks, which builds and the helpers of orders join. */
  readonly confiner?: Confiner | undefined;
  /** Where tasks and images are. */
  readonly dataFolders: () => readonly string[];
  /** Absent for tasks that are processes. */
  readonly pulledImages?: PulledImages;
  /** Absent where containers cannot be attached to cluster networks. */
  readonly attachedContainers?: AttachedContainers;
  /** Absent for tasks that are processes. */
  readonly apiSocket?: ApiSocket;
  /** Absent if tasks run as processes, because those have no volumes. */
  readonly volumes?: VolumeList;
  /** Absent if tasks run as processes. */
  readonly pool?: HostPool;
}

interface EngineHost {
  readonly identity: EngineIdentity;
  readonly engineSocket: string;
  /** The path of the socket on which `skepd` serves its API. */
  readonly socketPath: string;
  readonly dataDir: string;
  readonly network: NetworkCapability;
  readonly privilegedTasks?: PrivilegedTasks | undefined;
  readonly plane?: NetworkPlane;
  readonly confiner?: Confiner;
  readonly clusterImages?: ClusterImages;
  readonly diskLimits?: DiskLimits | undefined;
  readonly poolDevice?: string | undefined;
  readonly onVolumesChanged: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly measurements?: Measurements;
}

export function createEngine(kind: EngineKind, host: EngineHost): HostEngine {
  const { identity, engineSocket, socketPath, dataDir, network, plane, clock, logger } = host;
  if (kind === "process") {
    const engine = new ProcessEngine({ identity, root: join(dataDir, "tasks"), clock, logger });
    const containerRequests = new ProcessRequests({ engine, identity, logger });
    return { containerRequests, engine, dataFolders: () => [dataDir] };
  }
  const path = join(dataDir, "worker", "pulled-images.json");
  const pulledImages = new PulledImages({ path, clock, logger });
  const apiSocket = new ApiSocket({
    folder: join(dataDir, "api-socket"),
    command: [process.execPath, API_SOCKET_PROGRAM],
    daemonSocket: socketPath,
    engineSocket,
    clock,
    logger,
  });
  const volumeClient = new EngineClient(() => engineSocket, clock, host.measurements);
  const volumes = new VolumeList({
    client: volumeClient,
    anonymous: new AnonymousVolumes({
      client: volumeClient,
      identity,
      path: join(dataDir, "worker", "anonymous-volumes.json"),
      clock,
      logger,
    }),
    onChange: host.onVolumesChanged,
    logger,
  });
  const pool = createPool(host, volumeClient, volumes);
  const engine = new DockerEngine({
    identity,
    socketPath: engineSocket,
    network,
    privilegedTasks: host.privilegedTasks,
    confiner: host.confiner,
    apiSocket,
    pulledImages,
    clusterImages: host.clusterImages,
    volumes,
    provider: createProvider(host, volumeClient, pool),
    clock,
    logger,
    ...(plane && { plane }),
    ...(host.measurements && { measurements: host.measurements }),
  });
  const dataFolders = (): readonly string[] => engine.dataFolders;
  const client = new EngineClient(() => engineSocket, clock, host.measurements);
  const containerRequests = new DockerRequests({ client, identity, logger });
  const always = { containerRequests, engine, apiSocket, dataFolders, pulledImages, volumes };
  return {
    ...always,
    pool,
    confiner: host.confiner,
    ...(engine.attached && { attachedContainers: engine.attached }),
  };
}

function createProvider(host: EngineHost, client: EngineClient, pool: HostPool): ProjectMounts {
  const engine = new VolumeEngine(client, host.identity.nodeId, { confiner: host.confiner });
  return new ProjectMounts({ pool: pool.tasks, engine, logger: host.logger });
}

function createPool(host: EngineHost, client: EngineClient, list: VolumeList): HostPool {
  const { clock, dataDir, identity } = host;
  return new HostPool({
    // The helper stays out of the cgroup of all tasks, which systemd stops before the last round of a shutdown.
    engine: new VolumeEngine(client, identity.nodeId),
    list,
    dataDir,
    device: host.poolDevice,
    disks: hostDisks,
    limits: host.diskLimits ?? DEFAULT_DISK_LIMITS,
    hostname: identity.hostname,
    onChange: host.onVolumesChanged,
    clock,
    logger: host.logger.child({ part: "pool" }),
  });
}
