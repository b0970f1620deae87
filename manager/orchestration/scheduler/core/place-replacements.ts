/**
 * Places the replacements of lost tasks before any of it is committed. The scheduler's state gets the
 * coming changes for this decision only, because their events will follow.
 */
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { isPlaced } from "../../../../shared/model/task.js";
import type { StoreView } from "../../../store/core/view.js";
import { type ClusterState, isWaiting } from "./cluster-state.js";
import type { Placement } from "./place-tasks.js";

export interface Replacements {
  /** These tasks are only on the speculative head; their revisions are committed. */
  readonly taskIds: readonly TaskId[];
  readonly lostNodeIds: readonly NodeId[];
}

/** Tasks that have waited longer are placed first, as in every pass. */
export function placeReplacements(
  state: ClusterState,
  { committed, head }: { readonly committed: StoreView; readonly head: StoreView },
  { lostNodeIds, taskIds }: Replacements,
  wallMs: number,
): readonly Placement[] {
  const tasks = taskIds.flatMap((id) => head.task(id) ?? []).filter(isWaiting);
  const nodes = lostNodeIds.flatMap((id) => {
    const [before, after] = [committed.node(id), head.node(id)];
    return before && after ? [{ before, after }] : [];
  });
  // Otherwise they would still count when tasks are spread over zones.
  const stopped = lostNodeIds
    .flatMap((id) => committed.tasksOfNode(id).filter(isPlaced))
    .map((before) => ({
      before,
      after: { ...before, desired: (head.task(before.id) ?? before).desired },
    }))
    .filter(({ before, after }) => before.desired !== after.desired);
  for (const change of nodes) state.observe({ type: "node", ...change });
  for (const change of stopped) state.observe({ type: "task", ...change });
  for (const after of tasks) state.observe({ type: "task", after });

  const { placements } = state.decide(tasks.length, wallMs);

  const placed = new Set(placements.map(({ taskId }) => taskId));
  for (const before of tasks) if (!placed.has(before.id)) state.observe({ type: "task", before });
  for (const { before, after } of stopped)
    state.observe({ type: "task", before: after, after: before });
  for (const { before, after } of nodes)
    state.observe({ type: "node", before: after, after: before });
  state.retryBlocked(); // the next pass records why tasks wait
  return placements;
}
