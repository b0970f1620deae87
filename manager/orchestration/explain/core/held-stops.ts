/** Says what waits for a service's minimum of ready tasks. */
import { stoppedTask } from "../../orchestrator/core/admit-stops.js";
import { NO_TIMERS, reconcileService } from "../../orchestrator/core/reconcile-service.js";
import type { ServiceContext } from "../../orchestrator/core/service-context.js";
import { actionReason } from "./action-reason.js";
import { taskName } from "./task-name.js";

/** An update without a limit on its parallelism may wait for thousands of tasks. */
const SHOWN_MAX = 3;

export function describeHeldStops(context: ServiceContext): string[] {
  const { availability, service, time, view } = context;
  if (availability === undefined) return [];
  // The plan of a feature holds no stops back.
  const { held = [] } = reconcileService(view, service.id, [], time, NO_TIMERS);
  const descriptions: string[] = [];
  for (const action of held.slice(0, SHOWN_MAX)) {
    const task = stoppedTask(action, context);
    if (task === undefined) continue;
    const reason = actionReason(action, context) || "an operation on its volumes";
    descriptions.push(
      `${availability.describe()}, so ${taskName(view, task)} is not stopped yet (${reason})`,
    );
  }
  return descriptions;
}
