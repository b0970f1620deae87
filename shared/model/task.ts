/**
 * A task: one run of a service's slot on one node. It refers to its service's revision instead of
 * copying the spec, which keeps it small. Tasks never move to another node; they are replaced.
 */
import { earlierIsHeldBack, earlierIsNotReady } from "./earlier-releases.js";
import type { NodeId, ServiceId, TaskId } from "./ids.js";
import type { NetworkAddresses } from "./network.js";
import type { RouteAnswer } from "./route-answers.js";
import { type DesiredState, observedRank, type ObservedState } from "./task-state.js";

export interface Task {
  readonly id: TaskId;
  /**
   * Sequence number of the store when the task was created or its desired state last changed;
   * status updates do not change it.
   */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly serviceId: ServiceId;
  /** The revision of the service's task template that this task runs. */
  readonly revision: number;
  /** Replicated services count slots from 1. Global ones have 0, and the node identifies the slot. */
  readonly slot: number;
  /** The task's node. Tasks of global services have one from the start. */
  readonly nodeId?: NodeId;
  readonly desired: DesiredState;
  readonly status: TaskStatus;
  /**
   * When it was first observed running, by the clock of its host; the difference to its end is its
   * running time.
   */
  readonly ranAtMs?: number;
  /**
   * Restart times of earlier tasks of this slot (wall clock, ms, oldest first; the orchestrator
   * limits the number).
   */
  readonly restartsAtMs?: readonly number[];
  /**
   * Addresses on its networks, allocated before placement and held until it ends; absent if it has
   * no networks.
   */
  readonly addresses?: readonly NetworkAddresses[];
  /** Generic resources assigned with the node and held until the task ends. */
  readonly generics?: readonly GenericShare[];
  /** Set during a rebalance: the node of the task that this one replaces. */
  readonly relieves?: NodeId;
  /** Set by a stop-first update: the task that serves until this one is prepared, and then stops. */
  readonly replaces?: TaskId;
  /** The number of the run of a scheduled job that it belongs to. */
  readonly run?: number;
  /** Set if it takes the place of a task that an operation on its volumes has stopped with this hold. */
  readonly holdId?: string;
  /** `NAME=VALUE`, in addition to the variables of its revision. Only the tasks of address jobs have any. */
  readonly environment?: readonly string[];
  /** The routes' answers from the previous version. The task becomes ready only once it answers these routes too. */
  readonly expectedAnswers?: readonly RouteAnswer[];
  /** The anonymous volumes of its slot, which it takes over if it is placed on their node. */
  readonly inheritedVolumes?: readonly string[];
}

/** The scheduler has assigned the task to a node, and the node may have received it. */
export function isPlaced(task: Task): boolean {
  return task.nodeId !== undefined && observedRank(task.status.state) >= observedRank("assigned");
}

/**
 * Whether it is a new task that is neither allocated nor placed. Its error says what it waits for.
 * The orchestrator replaces it once it knows where its volumes are.
 */
export function isHeldBack({ status }: Task): boolean {
  return status.state === "new" && (status.heldBack ?? earlierIsHeldBack(status.message));
}

/** Whether it keeps the place of a stopped task, and neither a manager nor its agent has started it. */
export function waitsForHold({ desired, holdId, status }: Task): boolean {
  if (holdId === undefined || desired !== "ready") return false;
  return observedRank(status.state) <= observedRank("accepted");
}

/** Docker's words in the errors of tasks, for which scripts search. */
export const UNHEALTHY = "dockerexec: unhealthy container";

export function nonZeroExit(exitCode: number): string {
  return `task: non-zero exit (${exitCode})`;
}

/** Whether the task's end says nothing about its revision, because its host has rebooted or has a full disk. */
export function isHostFailure(status: TaskStatus): boolean {
  return status.endedUnobserved === true || hadFullDisk(status);
}

/** An image that does not fit onto the disk may be too large, so that failure counts against the revision. */
export function hadFullDisk({ error = "" }: TaskStatus): boolean {
  return error.includes("no space left on device") && !error.startsWith("No such image");
}

export interface TaskStatus {
  readonly state: ObservedState;
  /** Wall clock of the observing host; for display, never compared. */
  readonly atMs: number;
  /** Short description: "started", "preparing". */
  readonly message: string;
  /** The reason for a failure or for waiting; shown by `service ps`. */
  readonly error?: string;
  readonly container?: ContainerStatus;
  /** Host-published ports of the task. */
  readonly ports?: readonly PublishedPort[];
  /**
   * The task waits for its volumes. Earlier formats of the state lack this field, so use
   * `isHeldBack`.
   */
  readonly heldBack?: true;
  /** Its container runs and fails its readiness check. `error` has the details. */
  readonly notReady?: NotReady;
  /** The result of its primary check. Several tasks may claim the role: `primaryOf` picks one. */
  readonly role?: TaskRole;
  /** The first answer of each route that was no server error. Only running tasks report them. */
  readonly answers?: readonly RouteAnswer[];
  /** The container ended while its agent was not running or had lost its engine, as in a reboot of the host. */
  readonly endedUnobserved?: true;
}

export const ROLE_CLAIMS = ["primary", "standby", "unresponsive"] as const;

export interface TaskRole {
  /** `unresponsive`: it has claimed to be the primary, and its checks have timed out since. */
  readonly claim: (typeof ROLE_CLAIMS)[number];
  /** Why the check does not pass. */
  readonly detail?: string;
  /** The claim with the highest rank wins. The leader sets the rank, and a standby has none. */
  readonly rank?: number;
}

export interface NotReady {
  readonly reason:
    | "command"
    | "http-status"
    | "no-answer"
    | "not-listening"
    | "other-address"
    | "other-port"
    | "server-error"
    | "unavailable"
    | "wrong-answer";
  /** The failure has lasted so long that an update to this task fails. */
  readonly isOverdue: boolean;
}

/**
 * A task is `starting` until it is healthy and ready for the first time, and then stays `running`. The
 * state `ready` is something else: Docker's word for a container that has not been started.
 */
export function isReady({ status }: Task): boolean {
  return (
    status.state === "running" &&
    status.notReady === undefined &&
    !earlierIsNotReady(status.message)
  );
}

/** The status of a task that its node will never report again. */
export function orphanedStatus(
  { notReady: _ended, role: _lost, ...status }: TaskStatus,
  atMs: number,
  message: string,
): TaskStatus {
  return { ...status, state: "orphaned", atMs, message };
}

export interface ContainerStatus {
  readonly containerId: string;
  /** 0 if no process is running. */
  readonly pid: number;
  readonly exitCode?: number;
  /** The task is unhealthy and being stopped, and receives no new connections. */
  readonly isUnhealthy?: true;
}

export const PORT_PROTOCOLS = ["tcp", "udp", "sctp"] as const;
export type PortProtocol = (typeof PORT_PROTOCOLS)[number];

export interface PublishedPort {
  readonly protocol: PortProtocol;
  readonly targetPort: number;
  readonly publishedPort: number;
}

/** The resources of one kind that a node has or that a task was assigned. */
export interface GenericShare {
  readonly kind: string;
  readonly count: number;
  /** Names of the individual resources; absent if they are only counted. */
  readonly names?: readonly string[];
}
