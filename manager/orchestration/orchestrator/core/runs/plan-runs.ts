/**
 * Reconciles a job that has runs: ends the runs that are over, keeps the tasks of the running ones,
 * and stops all others.
 */
import { goDuration, NS_PER_MS } from "../../../../../shared/core/time.js";
import {
  isScheduled,
  lastRunNumber,
  type Run,
  type Schedule,
  SCHEDULE_FORMAT,
  scheduleOf,
  type ScheduleState,
} from "../../../../../shared/model/schedule.js";
import type { Service } from "../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { isReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { Action } from "../action.js";
import type { FeaturePlan } from "../orchestration-feature.js";
import { historyLimit, NO_HISTORY_LIMIT, reapSlot } from "../reap.js";
import { ServiceContext } from "../service-context.js";
import { groupBySlot } from "../slot.js";
import { removeSlot } from "../slot-plan.js";
import { endsWait, isRunStopped, planRun } from "./plan-run.js";
import { currentState, failed, isRunning, withStart } from "./run-state.js";

/** @returns undefined for a service that has no schedule, and had none */
export function planJobWithRuns(context: ServiceContext): FeaturePlan | undefined {
  const schedule = scheduleInEffect(context);
  if (schedule !== undefined)
    return planRuns(stateWithResults(schedule, context), schedule, context);
  if (context.service.schedule === undefined) return undefined;
  // The record is removed last, so that a plan that is interrupted is made again.
  return { actions: [...retire([], context), record(context)] };
}

export function scheduleInEffect({ service, view }: ServiceContext): Schedule | undefined {
  if (!isScheduled(service.frame)) return undefined;
  // An earlier release may have stored the labels. They have no effect while it can still lead.
  if (service.schedule === undefined && !isReadableByManagers(view, SCHEDULE_FORMAT))
    return undefined;
  return scheduleOf(service.frame);
}

/** The current state, in which the runs that are over have their results. */
export function stateWithResults(schedule: Schedule, context: ServiceContext): ScheduleState {
  const before = currentState(context.service, schedule);
  const runs = before.runs.map((run) => withResult(run, before.runs, schedule, context));
  return runs.every((run, i) => run === before.runs[i]) ? before : { ...before, runs };
}

/** Starts a run that no time of the schedule has caused. There must be no `overlapRefusal`. */
export function planNewRun(
  view: StoreView,
  service: Service,
  schedule: Schedule,
  times: Pick<Run, "dueAtMs" | "startedAtMs">,
): readonly Action[] {
  const state = currentState(service, schedule);
  const runs = withStart(state.runs, schedule, times);
  const context = new ServiceContext(
    view,
    service,
    { nowMs: 0, atMs: times.startedAtMs },
    new Map(),
  );
  return planRuns({ ...state, runs }, schedule, context).actions;
}

/** The first action stores `state`, and the next ones create the tasks of its new run. */
export function planRuns(
  state: ScheduleState,
  { timeoutMs }: Schedule,
  context: ServiceContext,
): FeaturePlan {
  const running = state.runs.filter(isRunning);
  const repairs = running.toReversed().flatMap((run) => planRun(run, state.runs, context).repairs);
  const wakeInMs = repairs.reduce(
    (ms, repair) => Math.min(ms, repair.wakeInMs ?? Infinity),
    Infinity,
  );
  const deadlinesMs = running
    .filter((run) => !isRunStopped(run, context))
    .map(({ startedAtMs }) => startedAtMs + timeoutMs);
  const dueAtMs = Math.min(...deadlinesMs);
  return {
    actions: [
      ...(state === context.service.schedule ? [] : [record(context, state)]),
      ...repairs.flatMap(({ actions }) => actions),
      ...retire(state.runs, context),
    ],
    ...(wakeInMs < Infinity && { wakeInMs }),
    ...(dueAtMs < Infinity && { dueAtMs }),
  };
}

function withResult(
  run: Run,
  runs: readonly Run[],
  { timeoutMs }: Schedule,
  context: ServiceContext,
): Run {
  if (!isRunning(run)) return run;
  const { atMs } = context.time;
  const plan = planRun(run, runs, context);
  if (plan.ended !== undefined) return plan.ended;
  // The task starts again, and so does its timeout.
  if (endsWait(plan, context)) return { ...run, startedAtMs: atMs };
  if (atMs < run.startedAtMs + timeoutMs || isRunStopped(run, context)) return run;
  return failed(run, `timed out after ${goDuration(timeoutMs * NS_PER_MS)}`, atMs);
}

function record({ service }: ServiceContext, schedule?: ScheduleState): Action {
  const basis = lastRunNumber(service.schedule?.runs);
  return { kind: "observe-schedule", basis, ...(schedule && { schedule }) };
}

/** The tasks of ended runs are stopped, and stay for their logs as long as their run is listed. */
function retire(runs: readonly Run[], { service, view }: ServiceContext): Action[] {
  const all = view.tasksOfService(service.id);
  const limit = historyLimit(view);
  const listed = runs.flatMap((run): Action[] => {
    const tasks = all.filter((task) => task.run === run.number);
    const stopped = isRunning(run) ? [] : tasks.filter(({ desired }) => shouldRun(desired));
    return [
      ...stopped.map(({ id: taskId }) => ({ kind: "stop-task", taskId }) as const),
      ...groupBySlot(tasks).flatMap((slot) => reapSlot(slot, limit, () => false)),
    ];
  });
  const others = groupBySlot(all.filter((task) => !runs.some(({ number }) => number === task.run)));
  return [
    ...listed,
    ...others.flatMap((slot) => [
      ...removeSlot(slot),
      ...reapSlot(slot, NO_HISTORY_LIMIT, () => false),
    ]),
  ];
}
