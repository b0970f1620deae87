/**
 * Places the replacements of lost tasks before any of it is committed. The scheduler's state gets
 * the coming changes for this decision only, because their events will follow.
 */
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { isPlaced } from "../../../shared/model/task.js";
import type { StoreView } from "../../store/core/view.js";
import type { ClusterState } from "./cluster-state.js";
import { isWaiting } from "./event-effects.js";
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
  const tasks = taskIds
    .map((id) => head.task(id))
    .filter((task) => task !== undefined)
    .filter(isWaiting);
  const nodes: { readonly before: Node; readonly after: Node }[] = [];
  for (const id of lostNodeIds) {
    const before = committed.node(id);
    const after = head.node(id);
    if (before !== undefined && after !== undefined) nodes.push({ before, after });
  }
  // The lost tasks are observed as stopped, or they would still count when tasks are spread over
  // zones.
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
