/** API representation of a schedule and its runs. */
import type { JobRun, ScheduleStatus } from "../../../../../shared/docker-api/service-spec.js";
import { formatTime } from "../../../../../shared/model/format-time.js";
import { cronText, type Run, scheduleOf } from "../../../../../shared/model/schedule.js";
import type { Service } from "../../../../../shared/model/service.js";
import type { Task } from "../../../../../shared/model/task.js";
import { currentState } from "../../../../orchestration/orchestrator/core/runs/run-state.js";

/**
 * @param tasks returns the service's tasks, if each run should list its tasks
 * @returns undefined for a service without a schedule
 */
export function showSchedule(
  service: Service,
  tasks?: () => readonly Task[],
): ScheduleStatus | undefined {
  const schedule = scheduleOf(service.frame);
  if (schedule === undefined || service.schedule === undefined) return undefined;
  const { nextAtMs, runs } = currentState(service, schedule);
  const oldestFirst = tasks?.().toSorted((a, b) => a.createdAtMs - b.createdAtMs);
  return {
    Schedule: cronText(schedule.cron),
    Suspended: schedule.isSuspended,
    ...(nextAtMs !== undefined && { NextAt: formatTime(nextAtMs) }),
    Runs: runs.toReversed().map((run) => showRun(run, oldestFirst)),
  };
}

function showRun(run: Run, tasks: readonly Task[] | undefined): JobRun {
  const { dueAtMs, endedAtMs, number } = run;
  return {
    Number: number,
    State: run.state,
    Message: run.message,
    ...(dueAtMs !== undefined && { DueAt: formatTime(dueAtMs) }),
    StartedAt: formatTime(run.startedAtMs),
    ...(endedAtMs !== undefined && { EndedAt: formatTime(endedAtMs) }),
    ...(tasks && { Tasks: tasks.filter((task) => task.run === number).map(({ id }) => id) }),
  };
}
