/** Plans the run of a scheduled job that a user starts by hand. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { scheduleOf } from "../../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../../shared/model/service.js";
import type { Action } from "../../../orchestration/orchestrator/core/action.js";
import { planNewRun } from "../../../orchestration/orchestrator/core/runs/plan-runs.js";
import {
  currentState,
  overlapRefusal,
} from "../../../orchestration/orchestrator/core/runs/run-state.js";
import type { StoreView } from "../../../store/core/view.js";

/**
 * @throws InvalidArgumentError if the service has no schedule
 * @throws FailedPreconditionError if the run would overlap another, which the schedule forbids
 */
export function planRunRequest(view: StoreView, service: Service, atMs: number): readonly Action[] {
  const name = serviceName(service.frame);
  const schedule = scheduleOf(service.frame);
  if (schedule === undefined)
    throw new InvalidArgumentError(
      `service ${name} has no schedule: \`service update --force\` runs its tasks again`,
    );
  const state = currentState(service, schedule);
  const refusalReason = overlapRefusal(state.runs, schedule);
  if (refusalReason !== undefined)
    throw new FailedPreconditionError(`cannot run ${name}: ${refusalReason}`);
  return planNewRun(view, service, schedule, { startedAtMs: atMs });
}
