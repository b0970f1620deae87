/**
 * The interface between the agent and whatever runs its tasks. It knows only tasks; containers,
 * process groups and their ids are internal to the implementations in `docker/`, `process/` and the
 * simulator.
 *
 * Every operation is idempotent: preparing a prepared task, starting a running one, stopping an
 * ended one and removing a missing one succeed, because an agent that was killed in between repeats
 * them. An engine only touches tasks of its own cluster and node.
 */
import type { EndpointPortConfig } from "../../shared/docker-api/endpoint.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { TaskDependencies, TaskTemplate } from "../../shared/model/assignment.js";
import type { ClusterId, NetworkId, NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import type { Probe } from "../../shared/model/readiness.js";
import type { GenericShare } from "../../shared/model/task.js";
import type { LogLines, LogOptions } from "../../shared/model/task-log.js";
import type { TaskObservation } from "./core/observation.js";
import type { Mask, ProbeFailure } from "./core/probe-failure.js";

/** The owner of an engine's tasks: several agents may share one engine. */
export interface EngineIdentity {
  readonly clusterId: ClusterId;
  readonly nodeId: NodeId;
  /** The value of `{{.Node.Hostname}}`. */
  readonly hostname: string;
}

/** A task with everything that is needed to run it. */
export interface TaskRun {
  readonly taskId: TaskId;
  readonly serviceId: ServiceId;
  /** 0 for a service with one task per node. */
  readonly slot: number;
  readonly template: TaskTemplate;
  /** Host ports that the task binds (publish mode `host`). */
  readonly hostPorts: readonly EndpointPortConfig[];
  /** Cluster networks on which the task has addresses; absent if there are none. */
  readonly networkIds?: readonly NetworkId[];
  /** What the managers have sent of the task's secrets and configs; absent if it has none. */
  readonly dependencies?: TaskDependencies;
  /** Generic resources assigned to the task; absent if there are none. */
  readonly generics?: readonly GenericShare[];
  /** The anonymous volumes that the task takes over; absent if there are none. */
  readonly inheritedVolumes?: readonly string[];
  /** Credentials to try for the pull of the image, as `authsFor` returns them. */
  readonly registryAuths?: readonly string[];
}

/**
 * A hint to inspect a task again; it does not contain the task's state. `resync`: events may have
 * been missed, so inspect all tasks.
 */
export type EngineEvent =
  | { readonly kind: "task"; readonly taskId: TaskId }
  | { readonly kind: "resync" };

export interface StopOptions {
  /** The signal of the task's spec. The default is the image's or the engine's. */
  readonly stopSignal?: string;
  /** Time between the stop signal and the kill. */
  readonly graceMs: number;
}

/**
 * @throws EngineUnavailableError from any method if the engine cannot be reached: the task's state
 *   is then unknown, and it must not count as failed. Other errors are refusals by the engine.
 */
export interface Engine {
  /** Absent if tasks have no images. */
  readonly images?: Images;
  /** Absent if tasks cannot use cluster networks. */
  readonly networks?: Networks | undefined;
  /** Creates the prober of a task. If it is absent, tasks are ready as soon as they run. */
  readonly prober?: (task: ProbedTask) => Prober;
  /** Health check; must respond quickly even if the engine is busy. */
  ping(signal: AbortSignal): Promise<void>;
  /** The host's description, with its resources. */
  describe(signal: AbortSignal): Promise<NodeDescription>;
  /**
   * Pulls the image and creates the container, without starting it. A repeated call completes what an
   * interrupted call has left undone, and writes the secrets and configs again.
   * @throws TaskRefusedError, ImageUnavailableError
   */
  prepare(run: TaskRun, signal: AbortSignal): Promise<TaskObservation>;
  /** Starts a prepared task. @throws TaskRefusedError */
  start(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation>;
  observe(taskId: TaskId, signal: AbortSignal): Promise<TaskObservation>;
  /** Resolves when the task has ended; it is killed after the grace period. */
  stop(taskId: TaskId, options: StopOptions, signal: AbortSignal): Promise<TaskObservation>;
  /** The task will not run any more: deletes its secrets and configs. */
  release?(taskId: TaskId): Promise<void>;
  /** Removes everything left of the task, and kills it if it still runs. */
  remove(taskId: TaskId, signal: AbortSignal): Promise<void>;
  /** All tasks of this cluster and node that the engine has, running or not. */
  list(signal: AbortSignal): Promise<readonly TaskId[]>;
  /**
   * Starts with `resync`. Throws when the engine becomes unavailable, and returns when `signal`
   * aborts.
   */
  events(signal: AbortSignal): AsyncIterable<EngineEvent>;
}

export interface ProbedTask {
  readonly taskId: TaskId;
  readonly containerId: string;
  readonly pid: number;
  /** The task's address, or undefined if it is on no network of the cluster. */
  readonly address: string | undefined;
  /**
   * Hides the task's passwords. A failure quotes only text that has passed through this function.
   */
  readonly mask: Mask;
}

/**
 * Runs one probe of a task.
 * @returns undefined if it has passed
 * @throws EngineUnavailableError, or the signal's reason
 */
export type Prober = (
  probe: Probe,
  timeoutMs: number,
  signal: AbortSignal,
) => Promise<ProbeFailure | undefined>;

/** Lets tasks start without waiting for the registry. */
export interface Images {
  /** Pulls the image of a task that is yet to come. Never fails: that task pulls it otherwise. */
  prefetch(request: ImageRequest, signal: AbortSignal): Promise<void>;
  /** A task of this revision was prepared before the daemon restarted. */
  markPulled(request: ImageRequest): void;
}

/** Lets tasks start without waiting for the creation of a network. */
export interface Networks {
  /** Creates the network of a task that is yet to come. Never fails: that task creates it otherwise. */
  prefetch(networkId: string, signal: AbortSignal): Promise<void>;
}

/** What a running task has used. */
export interface TaskUsage {
  /** The task's CPU time since its start. */
  readonly cpuMs: number;
  /** The memory in use now, without the page cache. */
  readonly memoryBytes: number;
}

export interface UsageSource {
  /**
   * @param only the default is all running tasks of this cluster and node
   * @throws EngineUnavailableError
   */
  readUsage(
    signal: AbortSignal,
    only?: ReadonlySet<TaskId>,
  ): Promise<ReadonlyMap<TaskId, TaskUsage>>;
}

/** Reads what tasks have written, also after their end until they are removed. */
export interface LogSource {
  /**
   * The lines in the order in which the engine recorded them, in small groups. Ends at the end of the
   * log; with `follow`, when the task has ended as well. Empty for a task that the engine does not have.
   * @throws EngineUnavailableError, or an error of the engine such as a log driver without reading
   */
  readLog(taskId: TaskId, options: LogOptions, signal: AbortSignal): AsyncIterable<LogLines>;
}
