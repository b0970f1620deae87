/** A deployment can let the new tasks of a service be prepared, and keep them from starting, such as for a snapshot. */
import { type Service, serviceName } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";

/** It holds only under the deployment's lease, so no end of a deployment leaves a service waiting. */
export function isHeldByDeployment(view: StoreView, service: Service | undefined): boolean {
  const stack = service?.frame.Labels?.[STACK_LABEL];
  if (service === undefined || stack === undefined) return false;
  const lease = findRecord(view, "deployment", stack);
  const held = lease && findRecord(view, "operation", lease.facts.id)?.facts.deployment?.held;
  return held?.includes(serviceName(service.frame)) === true;
}
