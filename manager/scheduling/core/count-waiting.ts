/** Counts the tasks that wait for a node, by the filter that rejects most nodes. */
import { FILTER_NAMES } from "./filter-failure.js";
import type { RevisionState } from "./revision-state.js";

/** `not tried`: the next pass, within milliseconds, will try them. */
export const WAITING_REASONS = [...FILTER_NAMES, "no nodes", "not tried"] as const;
export type WaitingReason = (typeof WAITING_REASONS)[number];

export function countWaiting(
  revisions: readonly RevisionState[],
): ReadonlyMap<WaitingReason, number> {
  const counts = new Map<WaitingReason, number>(WAITING_REASONS.map((reason) => [reason, 0]));
  for (const { refusalCause: reason = "not tried", waitingCount } of revisions) {
    counts.set(reason, (counts.get(reason) ?? 0) + waitingCount);
  }
  return counts;
}
