/**
 * A stop-first update prepares the successor of a task while that task still serves. The two never
 * run together, so on one node they share their room.
 */
import type { TaskId } from "./ids.js";
import type { Task } from "./task.js";
import { shouldRun } from "./task-state.js";

/**
 * The first format with successors. A leader of an earlier release would run the successor together
 * with its predecessor.
 */
export const SUCCESSOR_FORMAT = 10;

export interface TaskLookup {
  task(id: TaskId): Task | undefined;
}

/** The task that serves while `successor` is prepared; undefined once either is ordered to stop. */
export function predecessorOf(tasks: TaskLookup, successor: Task): Task | undefined {
  if (successor.replaces === undefined || successor.desired !== "ready") return undefined;
  const predecessor = tasks.task(successor.replaces);
  return predecessor !== undefined && shouldRun(predecessor.desired) ? predecessor : undefined;
}
