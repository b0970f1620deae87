/** The steps that a dry run predicts for a service. */
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import type { SlotKey } from "../../orchestrator/core/slot.js";

export const PLANNED_ACTION_KINDS = [
  "create",
  "replace",
  "start",
  "stop",
  "place",
  "update",
  "rebalance",
] as const;
export type PlannedActionKind = (typeof PLANNED_ACTION_KINDS)[number];

/** One change to one slot, or (`update`, `rebalance`) to the whole service. */
export interface PlannedAction {
  readonly kind: PlannedActionKind;
  /** Absent for changes to the whole service. */
  readonly slot?: SlotKey;
  /** The existing task that is started, stopped, placed or replaced. */
  readonly taskId?: TaskId;
  /** The task that is created. */
  readonly newTaskId?: TaskId;
  readonly order?: "stop-first" | "start-first";
  readonly fromNodeId?: NodeId;
  readonly toNodeId?: NodeId;
  /** Revision of the new task; of the existing one if none is created. */
  readonly revision?: number;
  /** A short phrase, or the status message of the update. */
  readonly reason: string;
}

export interface PlannedStep {
  /** Time from now (ms), without the time that containers take to start and stop. */
  readonly afterMs: number;
  /** `hosts`: containers must start, stop or end first. */
  readonly awaits: "hosts" | "nothing";
  readonly actions: readonly PlannedAction[];
}

/**
 * `rest`: the service is stable. `waiting`: some tasks are blocked by an external condition.
 * `more`: the plan was truncated.
 */
export type Outlook = "rest" | "waiting" | "more";
