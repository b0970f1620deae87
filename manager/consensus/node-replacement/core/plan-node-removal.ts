/** The changes that remove a node from the cluster, for a user or for the node that replaces it. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { effectiveRole, type Node } from "../../../../shared/model/node.js";
import { orphanedStatus } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";

export type RemovalMode = "only-if-down" | "forced";

/**
 * Maximum number of tasks orphaned in one command. It keeps the command far below the store's size
 * limit, and few nodes have more tasks.
 */
const TASKS_PER_COMMAND = 500;

export interface PlannedRemoval {
  readonly changes: readonly Change[];
  /** False if tasks remain for another command. */
  readonly complete: boolean;
}

/**
 * The node's tasks are marked orphaned, because no agent will report their state any more; this
 * lets the orchestrator replace them.
 * @throws FailedPreconditionError for a manager, and for a node that is not down
 */
export function planNodeRemoval(
  view: StoreView,
  node: Node,
  { mode, atMs }: { readonly mode: RemovalMode; readonly atMs: number },
): PlannedRemoval {
  if (effectiveRole(node) === "manager") {
    throw new FailedPreconditionError(
      `node ${node.id} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`,
    );
  }
  if (mode !== "forced" && node.status.state === "ready") {
    throw new FailedPreconditionError(`node ${node.id} is not down and can't be removed`);
  }
  const active = view.tasksOfNode(node.id).filter((task) => !isTerminal(task.status.state));
  const orphaned = active.slice(0, TASKS_PER_COMMAND).map((task): Change => {
    const { error: _error, ...status } = task.status;
    const message = "Task belonged to a node that has been deleted";
    return {
      kind: "observe-task",
      taskId: task.id,
      status: orphanedStatus(status, atMs, message),
    };
  });
  const complete = active.length <= TASKS_PER_COMMAND;
  const removal: Change[] = complete ? [{ kind: "remove-node", nodeId: node.id }] : [];
  return { changes: [...orphaned, ...removal], complete };
}
