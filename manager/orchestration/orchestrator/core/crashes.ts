/** Finds tasks that keep crashing. Tasks store the restarts of their slot, so a new leader finds the same. */
import { isReady, type Task } from "../../../../shared/model/task.js";
import { CRASHING_MS, keepsCrashing } from "../../canaries/core/verdict.js";
import { groupBySlot, latestTask } from "./slot.js";

/**
 * A task that has moved, exited with 0 or been rejected by its host has not crashed.
 * @param tasks belong to one service
 * @param period on the wall clock
 * @returns a phrase that follows the service's name, or undefined if the tasks work
 */
export function describeCrashes(
  tasks: readonly Task[],
  period: { readonly fromMs: number; readonly toMs: number },
): string | undefined {
  const hasReadyTask = tasks.some(isReady);
  for (const slot of groupBySlot(tasks)) {
    // A cluster may be set to keep no ended tasks.
    const ended = slot.past.at(-1);
    if (ended !== undefined && ended.status.state !== "failed") continue;
    const cause = ended?.status.error === undefined ? "" : `: ${ended.status.error}`;
    const restarts = latestTask(slot)?.restartsAtMs ?? [];
    if (keepsCrashing(restarts.filter((atMs) => atMs > period.fromMs && atMs <= period.toMs)))
      return `keeps crashing${cause}`;
    if (ended === undefined || slot.active.length > 0 || hasReadyTask) continue;
    if (ended.updatedAtMs > period.fromMs && period.toMs - ended.updatedAtMs >= CRASHING_MS)
      return `has crashed, and its restart policy allows no further attempt${cause}`;
  }
  return undefined;
}

/**
 * Finds since when the slots that have crashed by the given time work again.
 * @param tasks belong to one service
 * @returns a time on the wall clock: Infinity while a restart is not ready, and -Infinity if no slot has crashed
 */
export function recoveryTimeMs(tasks: readonly Task[], crashedByMs: number): number {
  const restarts = groupBySlot(tasks)
    .filter(({ past }) => past.at(-1)?.status.state === "failed")
    .flatMap(({ active }) => active)
    .filter(({ restartsAtMs = [] }) => restartsAtMs.some((atMs) => atMs <= crashedByMs));
  return restarts.reduce(
    (latestMs, task) => Math.max(latestMs, isReady(task) ? task.updatedAtMs : Infinity),
    -Infinity,
  );
}
