/** Progress and status messages of a rebalance. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { RebalanceProgress } from "../../../../../shared/model/service.js";

export function startedRebalance(by: RebalanceProgress["by"], atMs: number): RebalanceProgress {
  const message = "rebalance in progress";
  return { state: "rebalancing", by, message, startedAtMs: atMs, moved: 0, avoided: [] };
}

export interface RebalanceStep {
  readonly moved: number;
  readonly avoided: readonly NodeId[];
  readonly isOver: boolean;
  /** Wall clock of the command. */
  readonly atMs: number;
}

/** @returns `before` itself if nothing has changed */
export function progressAfter(
  before: RebalanceProgress,
  { moved, avoided, isOver, atMs }: RebalanceStep,
): RebalanceProgress {
  if (isOver) {
    const message = resultMessage(moved, avoided.length);
    return { ...before, state: "completed", message, completedAtMs: atMs, moved, avoided };
  }
  const isSame = moved === before.moved && avoided.length === before.avoided.length;
  return isSame ? before : { ...before, moved, avoided };
}

function resultMessage(moved: number, avoided: number): string {
  if (moved === 0 && avoided === 0) {
    return "nothing to move: tasks are spread as evenly as their nodes allow";
  }
  const done = moved === 0 ? "no task moved" : `${pluralize(moved, "task")} moved`;
  return avoided === 0 ? done : `${done}; moves failed on ${pluralize(avoided, "node")}`;
}

function pluralize(count: number, noun: string): string {
  return count === 1 ? `1 ${noun}` : `${count} ${noun}s`;
}
