/** Says why the waiting tasks of a revision have no node. */
import type { TaskId } from "../../../../shared/model/ids.js";
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { explainBoundRefusal } from "./explain-bound-refusal.js";
import { explainRefusal } from "./filters.js";
import type { NodeIndex } from "./node-index.js";
import type { RevisionState } from "./revision-state.js";

/** Tasks for which no node was found, and the reason. */
export interface Refusal {
  readonly taskIds: readonly TaskId[];
  readonly reason: string;
}

/** Skips tasks that already have this reason, to avoid useless writes. */
export function refusalsOf(
  revision: RevisionState,
  index: NodeIndex,
  service: Service | undefined,
): Refusal[] {
  const { serviceId, unboundDemand: demand, waiting, bound } = revision;
  const refusals: Refusal[] = [];
  for (const task of bound.values()) {
    const node = task.nodeId && index.get(task.nodeId);
    if (!node) continue;
    const { cause, reason } = explainBoundRefusal(node, task, revision, service);
    revision.refusalCause = cause;
    refusals.push(...refusalOf([task], reason));
  }
  if (waiting.size === 0) return refusals;
  const { cause, reason } = explainRefusal(index.all(), demand, serviceId);
  revision.refusalCause = cause;
  return [...refusals, ...refusalOf([...waiting.values()], reason)];
}

/** Leaves out tasks that already have this reason. */
function refusalOf(tasks: readonly Task[], reason: string): Refusal[] {
  const changed = tasks.filter((task) => task.status.error !== reason);
  return changed.length === 0 ? [] : [{ taskIds: changed.map((task) => task.id), reason }];
}
