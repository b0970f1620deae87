/** Says why the waiting tasks of a revision have no node. */
import type { TaskId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { Task } from "../../../shared/model/task.js";
import { NO_SLOT } from "../../store/core/slot-index.js";
import type { StoreView } from "../../store/core/view.js";
import { describeTiedTask, describeVolumes } from "../volumes/core/volume-reasons.js";
import { explainRefusal, filterFailures, type RefusalCause } from "./filters.js";
import type { NodeIndex } from "./node-index.js";
import type { NodeLoad } from "./node-load.js";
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
  view: StoreView | undefined,
): Refusal[] {
  const { serviceId, unboundDemand: demand, waiting, bound } = revision;
  const refusals: Refusal[] = [];
  for (const task of bound.values()) {
    const node = task.nodeId && index.get(task.nodeId);
    if (!node) continue;
    const { cause, reason } = explainBoundRefusal(node, task, revision, service, view);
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

/**
 * Explains why the node that a task is bound to rejects it.
 * @param service undefined if it was removed
 */
function explainBoundRefusal(
  load: NodeLoad,
  task: Task,
  { boundDemand: demand, revision }: RevisionState,
  service: Service | undefined,
  view: StoreView | undefined,
): { readonly cause: RefusalCause; readonly reason: string } {
  const refusal = explainRefusal([load], demand, task.serviceId);
  const { relieves, slot } = task;
  // Tasks of global services and of a rebalance are bound for other reasons.
  if (service === undefined || slot === NO_SLOT || relieves !== undefined) return refusal;
  const failures = filterFailures(load, demand, task.serviceId).map(({ reason }) => reason);
  const tied = view && describeTiedTask(view, task, failures.join(" and "));
  if (tied !== undefined) return { ...refusal, reason: tied };
  const volumes = describeVolumes(load.node, { service, slot, template: revision.template });
  if (volumes === undefined) return refusal;
  return { ...refusal, reason: `${volumes}, which ${failures.join(" and ")}` };
}
