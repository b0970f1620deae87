/**
 * The actions that the orchestrator's pure planners return and its loop executes. Each action is
 * checked again against the store when it is executed, so a plan may be split over several
 * commands.
 */
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { ScheduleState } from "../../../../shared/model/schedule.js";
import type { RebalanceProgress, UpdateProgress } from "../../../../shared/model/service.js";
import type { AbsentTasks } from "../../../../shared/records/absent-tasks.js";
import type { RunsOnceFacts } from "../../../../shared/records/runs-once.js";
import type { SlotKey } from "./slot.js";

/**
 * `running`: a service's task, which runs until it is stopped. `complete`: a job's task, which runs
 * to its end.
 */
export type Goal = "running" | "complete";

/** A task to create; its id and timestamps are chosen by the command that creates it. */
export interface NewTask {
  readonly slot: SlotKey;
  readonly revision: number;
  /** `ready` if the task must wait for its restart delay or for its predecessor to stop. */
  readonly desired: "ready" | Goal;
  readonly restarts: RestartHistory;
  /** The task that serves until the new one is prepared. */
  readonly replaces?: TaskId;
  /**
   * This field is set when the action is executed, from the anonymous volumes that the slot has
   * then.
   */
  readonly inheritedVolumes?: readonly string[];
  /** Set by the rebalancer: the new task is bound to the node `to`. */
  readonly move?: { readonly from: NodeId; readonly to: NodeId };
  /** Set for the successor of a task that an operation stops. It waits on that task's node. */
  readonly hold?: { readonly holdId: string; readonly nodeId: NodeId };
  /** The run of a scheduled job. A successor belongs to the run of the task that it replaces. */
  readonly run?: number | undefined;
}

/**
 * Restart attempts so far. `now` counts the new task as one; a replacement that the cluster decides
 * on, such as a drain, does not count.
 */
export interface RestartHistory {
  readonly earlierMs: readonly number[];
  readonly counts: "now" | "not";
}

export const NO_RESTART_HISTORY: RestartHistory = { earlierMs: [], counts: "not" };

export type Action =
  /** Fills a slot without an active task. */
  | { readonly kind: "create-task"; readonly task: NewTask }
  /** One command, so that a crash cannot leave the slot empty or with two tasks. */
  | {
      readonly kind: "replace-task";
      readonly taskId: TaskId;
      /**
       * With `start-first` the old task keeps running until the new one runs. With `stop-first` it
       * stops at once, unless the successor names it in `replaces`.
       */
      readonly order: "stop-first" | "start-first";
      readonly successor: NewTask;
    }
  /**
   * Shuts the task down, and gives its node and resources to its successor, without the scheduler.
   */
  | { readonly kind: "hand-over"; readonly taskId: TaskId; readonly successorId: TaskId }
  /** Starts a prepared task. */
  | { readonly kind: "start-task"; readonly taskId: TaskId; readonly goal: Goal }
  /** Stops the task and keeps it as history: it still holds the slot. */
  | { readonly kind: "stop-task"; readonly taskId: TaskId }
  /** Stops the task, then deletes it. */
  | { readonly kind: "remove-task"; readonly taskId: TaskId }
  /** Deletes a task that has stopped. */
  | { readonly kind: "forget-task"; readonly taskId: TaskId }
  /**
   * Reports the progress of a rolling update, unless the service has changed since version `basis`.
   */
  | { readonly kind: "observe-update"; readonly basis: number; readonly update: UpdateProgress }
  /** Reports the progress of a rebalance, unless a newer one has started since `basis`. */
  | {
      readonly kind: "observe-rebalance";
      /** Start time of the rebalance that this plan is based on, if any. */
      readonly basis?: number;
      readonly rebalance: RebalanceProgress;
    }
  /** Stores the state of a schedule, unless another run has followed the run `basis`. */
  | { readonly kind: "observe-schedule"; readonly basis: number; readonly schedule?: ScheduleState }
  /** Stores which ready tasks do not count towards the minimum yet. */
  | ({ readonly kind: "observe-absences" } & AbsentTasks)
  /** Stores whether a service without `restart` runs once. Without facts, it is a server for good. */
  | { readonly kind: "observe-runs-once"; readonly facts?: RunsOnceFacts }
  /** Stores why a one-off task is given up. */
  | { readonly kind: "fail-one-off"; readonly reason: string }
  /** Removes the record and the service of a one-off task. */
  | { readonly kind: "remove-one-off" }
  /** Restores the previous spec after too many failed tasks. */
  | { readonly kind: "roll-back"; readonly basis: number; readonly update: UpdateProgress };
