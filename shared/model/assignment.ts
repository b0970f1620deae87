/**
 * The assignments that the dispatcher sends to an agent. A complete set contains everything that
 * the agent should run; an incremental one contains the changes since the previous sequence number.
 * Templates are sent once per revision, not once per task.
 */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import type { Fence } from "./fence.js";
import type { ServiceId, TaskId } from "./ids.js";
import type { NodeNetworks } from "./node-networks.js";
import type { Patch } from "./patch.js";
import type { RegistryCredential } from "./registry-credential.js";
import type { Forwarding, RoutePorts } from "./route-ports.js";
import type { Config, Secret } from "./secret.js";
import type { PoolAssignments } from "./standby/replication.js";
import type { Task } from "./task.js";

/** The service data at one revision that an agent needs to run its tasks. */
export interface TaskTemplate {
  readonly serviceId: ServiceId;
  readonly revision: number;
  readonly serviceName: string;
  readonly serviceLabels: Readonly<Record<string, string>>;
  readonly template: TaskSpec;
  readonly hostPorts?: readonly EndpointPortConfig[];
  readonly routePorts?: RoutePorts;
  readonly readyForwarding?: Forwarding;
}

/** The data that tasks read as files. */
export interface TaskDependencies {
  readonly secrets: readonly Secret[];
  readonly configs: readonly Config[];
}

export interface AssignmentSet {
  readonly fence: Fence;
  readonly kind: "complete" | "incremental";
  /** Counted per session from 1; after a gap the agent must request a complete set. */
  readonly sequence: number;
  /** New or changed tasks (in a complete set: all of them). */
  readonly tasks: readonly Task[];
  /** Tasks that the agent must stop and delete. */
  readonly removed: readonly TaskId[];
  /** The templates of `tasks` that this session has not sent yet. */
  readonly templates: readonly TaskTemplate[];
  /**
   * The complete network state of the node; absent if unchanged since it was last sent in this
   * session. Only for agents that accept no patches.
   */
  readonly networks?: NodeNetworks;
  /**
   * This patch leads from the network state of the earlier sets to the current one, whose peers
   * include the node itself. In a complete set it begins with nothing.
   */
  readonly networksPatch?: Patch;
  /**
   * Set if the node had been marked down: its surplus tasks have been replaced elsewhere, so they
   * must stop within this time, unless their spec sets a longer grace period than the default.
   */
  readonly stopWithinMs?: number;
  /** What the tasks need and this session has not sent yet; absent if there is nothing. */
  readonly secrets?: readonly Secret[];
  readonly configs?: readonly Config[];
  /** What the tasks of this set need to pull their images; absent if there is nothing. */
  readonly registryCredentials?: readonly RegistryCredential[];
  /** The ids of all holds on volumes that the node may keep, also in an increment; absent if none. */
  readonly holds?: readonly string[];
  /** Absent if the node has no pooled copies and no replications. An increment has all of it, too. */
  readonly pool?: PoolAssignments;
  /**
   * A complete set lists here the tasks that keep the desired state that the node knows, because
   * routers may have requests under way to them. An increment brings their order to stop.
   */
  readonly draining?: readonly TaskId[];
}
