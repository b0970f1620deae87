/**
 * Tasks that start together would all have stopped their predecessors before the first of them crashes. So the old
 * tasks linger: they run for a moment without connections, and serve again at once if their successors end.
 */
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import { startsTogether } from "../../../../shared/model/default-parallelism.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import type { ServiceContext } from "./service-context.js";

/** This is the default monitor period. A longer one would hold up the new tasks that wait for the room of old ones. */
const LINGER_MS_MAX = 5 * SECOND_MS;

/** @returns for how long the older tasks of a slot keep running although its newest task is ready */
export function remainingLingerMs(
  newest: Task,
  older: readonly Task[],
  context: ServiceContext,
): number {
  const { service, time, view } = context;
  if (!startsTogether(service.frame, "update") || !isReady(newest)) return 0;
  // A version that is being rolled back is not worth keeping.
  if (view.revision(service.id, newest.revision)?.rollbackOf !== undefined) return 0;
  const canLinger = (old: Task): boolean =>
    old.revision < newest.revision && isReady(old) && context.eligibilityOf(old) === "eligible";
  const readyForMs = time.atMs - newest.updatedAtMs;
  // The time is negative if the clock of a former leader was ahead.
  if (!older.some(canLinger) || readyForMs < 0) return 0;
  const monitorMs = (service.frame.UpdateConfig?.Monitor ?? 0) / NS_PER_MS;
  return Math.max(0, Math.min(monitorMs, LINGER_MS_MAX) - readyForMs);
}
