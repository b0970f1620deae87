/** Explains why the node that a task is bound to rejects it. */
import type { Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { NO_SLOT } from "../../../store/core/slot-index.js";
import { describeVolumes } from "../../../volumes/core/placement/slot-volumes.js";
import { explainRefusal, filterFailures, type RefusalCause } from "./filters.js";
import type { NodeLoad } from "./node-load.js";
import type { RevisionState } from "./revision-state.js";

/** @param service undefined if it was removed */
export function explainBoundRefusal(
  load: NodeLoad,
  task: Task,
  { demand, revision }: RevisionState,
  service: Service | undefined,
): { readonly cause: RefusalCause; readonly reason: string } {
  const refusal = explainRefusal([load], demand, task.serviceId);
  const { relieves, slot } = task;
  // Tasks of global services and of a rebalance are bound for other reasons.
  if (service === undefined || slot === NO_SLOT || relieves !== undefined) return refusal;
  const volumes = describeVolumes(load.node, { service, slot, template: revision.template });
  if (volumes === undefined) return refusal;
  const failures = filterFailures(load, demand, task.serviceId).map(({ reason }) => reason);
  return { ...refusal, reason: `${volumes}, which ${failures.join(" and ")}` };
}
