/**
 * Plans a job that runs at the times of a cron expression. The orchestrator stores a due run in the same command
 * as its tasks.
 */
import { isAddressJob } from "../../../../shared/model/schedule.js";
import type { FeaturePlan } from "../../../orchestration/orchestrator/core/orchestration-feature.js";
import { isRunStopped } from "../../../orchestration/orchestrator/core/runs/plan-run.js";
import {
  planRuns,
  scheduleInEffect,
  stateWithResults,
} from "../../../orchestration/orchestrator/core/runs/plan-runs.js";
import type { ServiceContext } from "../../../orchestration/orchestrator/core/service-context.js";
import { withDueRun } from "./due-runs.js";

export function planSchedule(context: ServiceContext): FeaturePlan | undefined {
  const schedule = scheduleInEffect(context);
  if (schedule === undefined || isAddressJob(context.service.frame)) return undefined;
  const before = stateWithResults(schedule, context);
  // One run waits for a stop. Later ones neither replace it nor pile up.
  const overlap = before.runs.some((run) => isRunStopped(run, context)) ? "skip" : schedule.overlap;
  const state = withDueRun(before, { ...schedule, overlap }, context.time.atMs);
  const plan = planRuns(state, schedule, context);
  if (state.nextAtMs === undefined) return plan;
  return { ...plan, dueAtMs: Math.min(state.nextAtMs, plan.dueAtMs ?? Infinity) };
}
