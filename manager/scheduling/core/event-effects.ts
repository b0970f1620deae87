/** What a change of a task or a node means for the scheduler's waiting tasks and loads. */
import { type Node, nodeAvailability } from "../../../shared/model/node.js";
import { holdsResources } from "../../../shared/model/resources.js";
import type { Task } from "../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../shared/model/task-state.js";

/** Whether the task waits to be placed. A hold's successor does not: it inherits a place. */
export function isWaiting(task: Task): boolean {
  return task.status.state === "pending" && shouldRun(task.desired) && task.holdId === undefined;
}

/** Whether the committed task has the same effect on the node's load as the placement. */
export function hasSameLoad(task: Task, placed: Task): boolean {
  return holdsResources(task) && shouldRun(task.desired) === shouldRun(placed.desired);
}

export function hasEnded(before: Task, after: Task): boolean {
  return isTerminal(after.status.state) && !isTerminal(before.status.state);
}

/** The change released a reservation or a port, or reduced the service's tasks on the node. */
export function freesCapacity(before: Task, after: Task | undefined): boolean {
  if (!holdsResources(before)) return false;
  if (after === undefined || !holdsResources(after)) return true;
  return shouldRun(before.desired) && !shouldRun(after.desired);
}

/** Whether a change of a node affects a filter; heartbeats do not. */
export function couldUnblock(before: Node, after: Node): boolean {
  return (
    before.status.state !== after.status.state ||
    before.status.address !== after.status.address ||
    nodeAvailability(before) !== nodeAvailability(after) ||
    before.spec !== after.spec ||
    before.description !== after.description
  );
}
