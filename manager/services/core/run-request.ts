/** A user's request to start a run of a scheduled job now. */
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import { scheduleOf } from "../../../shared/model/schedule.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import type { Action } from "../../orchestration/orchestrator/core/action.js";
import { currentState, overlapObstacle } from "../../orchestration/orchestrator/core/due-runs.js";
import { planNewRun } from "../../orchestration/orchestrator/core/plan-schedule.js";
import type { StoreView } from "../../store/core/view.js";

/** @throws InvalidArgumentError without a schedule; FailedPreconditionError if it must not overlap */
export function planRunRequest(view: StoreView, service: Service, atMs: number): readonly Action[] {
  const name = serviceName(service.frame);
  const schedule = scheduleOf(service.frame);
  if (schedule === undefined)
    throw new InvalidArgumentError(
      `service ${name} has no schedule: \`service update --force\` runs its tasks again`,
    );
  const state = currentState(service, schedule);
  const obstacle = overlapObstacle(state.runs, schedule);
  if (obstacle !== undefined) throw new FailedPreconditionError(`cannot run ${name}: ${obstacle}`);
  return planNewRun(view, service, schedule, { startedAtMs: atMs });
}
