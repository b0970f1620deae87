/**
 * Marks tasks as orphaned. The tasks of a node that is down may still run behind a partition: they
 * keep their addresses, reservations and ports until the node reports their end, is removed (see
 * `apply`), or has been down for the configured time (24 h by default).
 */
import type { NodeId } from "../../../../shared/model/ids.js";
import { orphanedStatus, type Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { staysOnNode } from "../../../scheduling/volumes/core/volume-node.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { orphanedAfterMs } from "./orchestration-settings.js";

/** A task that stays with its volumes has no replacement that needs what it holds. */
function isKept(view: StoreView, task: Task): boolean {
  return shouldRun(task.desired) && staysOnNode(view, task);
}

export interface OrphanPlan {
  readonly changes: readonly Change[];
  /** Reconcile again after this time (ms). */
  readonly wakeInMs?: number;
}

/**
 * @param downForMs how long this leader has seen the node down; starts at 0 under a new leader
 * @param atMs wall clock of the command
 */
export function planOrphans(
  view: StoreView,
  nodeId: NodeId,
  { downForMs, atMs }: { readonly downForMs: number; readonly atMs: number },
): OrphanPlan {
  if (view.node(nodeId)?.status.state !== "down") return { changes: [] };
  const held = view
    .tasksOfNode(nodeId)
    .filter((task) => !isTerminal(task.status.state) && !isKept(view, task));
  if (held.length === 0) return { changes: [] };
  const limitMs = orphanedAfterMs(view);
  if (downForMs < limitMs) {
    return { changes: [], wakeInMs: limitMs - downForMs };
  }
  return {
    changes: held.map(({ id: taskId, status: { error: _, ...status } }) => ({
      kind: "observe-task",
      taskId,
      status: orphanedStatus(status, atMs, "node was down for too long"),
    })),
  };
}
