/** What a worker needs from the configuration and the membership of its node. */
import type { GenericResource } from "../../shared/docker-api/resources.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { NodeRole } from "../../shared/model/node.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { AgentStorage } from "../../worker/agent/agent-storage.js";
import type { DiskLimits } from "../../worker/disk/core/disk-space.js";
import type { PrivilegedTasks } from "../../worker/engine/docker/engine-description.js";
import type { ArchiveLimits } from "../../worker/logs/core/retention.js";
import type { NetworkCapability } from "../../worker/network/core/network-capability.js";
import type { ProtectionSettings } from "../../worker/protection/host-protection.js";
import type { WorkerFeature } from "../../worker/worker-feature.js";
import type { EngineKind } from "../data-folder/node-settings.js";
import type { NodeIdentity } from "../identity/identity.js";
import type { ManagerClient } from "../manager-calls/manager-client.js";
import type { PeerServer } from "../peer-server.js";

export interface WorkerOptions {
  readonly features: readonly WorkerFeature[];
  readonly dataDir: string;
  readonly hostname: string;
  /** The resources from `--generic-resource`. */
  readonly genericResources?: readonly GenericResource[];
  readonly privilegedTasks?: PrivilegedTasks;
  /** By default, tasks have no common cgroup. */
  readonly protection?: ProtectionSettings;
  readonly engine: EngineKind;
  readonly engineSocket: string;
  /** The limits from `--clean-disk-above` and `--disk-full-above`. */
  readonly diskLimits?: DiskLimits;
  /** The disk from `--pool-device`. */
  readonly poolDevice?: string | undefined;
  /** The limits from `--task-log-limit` and `--task-log-files`. */
  readonly logLimits?: ArchiveLimits;
  /** Socket of the public API. */
  readonly socketPath: string;
  readonly network: NetworkCapability;
  /** See `swarm init --data-path-addr`. */
  readonly dataPath?: string;
  /** Search path for network programs, in the form of `PATH`. */
  readonly programPath: string;
  readonly identity: NodeIdentity;
  readonly client: ManagerClient;
  /** Takes the methods that other nodes may call. Absent in the worker that removes the tasks of a former engine. */
  readonly peers?: Pick<PeerServer, "add" | "problem">;
  /** `host:port` of the managers to try first on a new node. */
  readonly managers: readonly string[];
  readonly preferredManagers?: readonly string[];
  /** Address that other nodes use for this host, without a port. Absent: the managers detect it. */
  readonly address?: string;
  /** The port at which other nodes probe this one. */
  readonly probePort: number;
  /** The ports of `skepd`, such as `2377/tcp`. */
  readonly ownPorts: readonly string[];
  readonly onRole: (role: NodeRole) => void;
  readonly onRoots: (roots: TrustedRoots) => void;
  readonly storage: AgentStorage;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly measurements?: Measurements;
}
