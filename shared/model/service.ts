/**
 * A service. Its frame (the spec without the task template) is stored here; the template is stored
 * in a revision, once for all its tasks.
 */
import type { ServiceFrame, UpdateState } from "../docker-api/service-spec.js";
import type { NodeId, ServiceId } from "./ids.js";
import type { ServiceEndpoint } from "./network.js";
import type { RollbackCause } from "./rollback-cause.js";
import type { ScalingState } from "./scaling.js";
import type { ScheduleState } from "./schedule.js";

export interface Service {
  readonly id: ServiceId;
  /** Sequence number of the store at the last change by a user. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** All defaults are filled in. */
  readonly frame: ServiceFrame;
  /** The current revision, which the service's tasks should run. */
  readonly revision: number;
  /** The target of a rollback; the API's `PreviousSpec`. */
  readonly previous?: PreviousService;
  /**
   * Absent until the allocator has processed the service, and if it needs no addresses or ports.
   */
  readonly endpoint?: ServiceEndpoint;
  /** The last rolling update; absent if the last change by a user needed none. */
  readonly update?: UpdateProgress;
  /** The last rebalance; absent if there was none since the last change by a user. */
  readonly rebalance?: RebalanceProgress;
  /** The next time and the runs of a scheduled job. */
  readonly schedule?: ScheduleState;
  /** Absent until the autoscaler has changed the replicas or met a limit. */
  readonly scaling?: ScalingState;
}

export const REBALANCE_STATES = ["rebalancing", "completed"] as const;
export type RebalanceState = (typeof REBALANCE_STATES)[number];

/** Progress of moving tasks to nodes with fewer tasks of the service. */
export interface RebalanceProgress {
  readonly state: RebalanceState;
  /** Whether a user or the cluster started it. */
  readonly by: "user" | "cluster";
  readonly message: string;
  readonly startedAtMs: number;
  readonly completedAtMs?: number;
  /** Number of tasks moved. */
  readonly moved: number;
  /** Nodes on which a moved task could not start. */
  readonly avoided: readonly NodeId[];
}

/** Progress of a rolling update or a rollback. */
export interface UpdateProgress {
  readonly state: UpdateState;
  readonly message: string;
  readonly startedAtMs: number;
  readonly completedAtMs?: number;
  /** Set while the update holds: the tasks of this and of later revisions are its canaries. */
  readonly canaryFrom?: number;
  /** Why a rollback runs, or has completed. Earlier formats of the state lack it: see `rollback.ts`. */
  readonly cause?: RollbackCause;
  /** A user has let this update or rollback go below the minimum of ready tasks. */
  readonly ignoresMinimum?: boolean;
}

/** The message of an update begins with this while it waits for a database or a host. */
export const UPDATE_WAITS = "update waits until";

export function isWaitMessage(message = ""): boolean {
  return message.startsWith(UPDATE_WAITS);
}

/** Whether the update waits for the user. */
export function isUpdatePaused(update: UpdateProgress | undefined): boolean {
  return update?.state === "paused" || update?.state === "rollback_paused";
}

export interface PreviousService {
  readonly frame: ServiceFrame;
  readonly revision: number;
}

/** Whether it is a global service or job, with one slot per node. */
export function isGlobal({ frame: { Mode: mode = {} } }: Pick<Service, "frame">): boolean {
  return mode.Global !== undefined || mode.GlobalJob !== undefined;
}

/** Jobs run their tasks to completion; a new revision runs them again. */
export function isJob({ Mode: mode = {} }: ServiceFrame): boolean {
  return mode.ReplicatedJob !== undefined || mode.GlobalJob !== undefined;
}

/** Whether its tasks are meant to run until they are stopped: it is no job, and has no schedule. */
export function keepsRunning({ frame, schedule }: Service): boolean {
  return !isJob(frame) && schedule === undefined;
}

/** The name of a service; the API accepts none without one. */
export function serviceName(frame: ServiceFrame): string {
  return frame.Name ?? "";
}
