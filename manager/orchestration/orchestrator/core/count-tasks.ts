/** Counts the running, desired and completed tasks of a service, as `service ls` shows them. */
import type { ServiceStatus } from "../../../../shared/docker-api/service-spec.js";
import { canaryCount, canaryRevision } from "../../../../shared/model/canary.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import type { ScheduleState } from "../../../../shared/model/schedule.js";
import { isJob, type Service } from "../../../../shared/model/service.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import { isOnDownNode } from "../../../store/core/task-counts.js";
import type { StoreView } from "../../../store/core/view.js";
import { countFinishedSlots } from "./runs-once.js";

export function countTasks(view: StoreView, service: Service): ServiceStatus {
  if (service.schedule !== undefined) return countRunTasks(view, service.id, service.schedule);
  const { ReplicatedJob: job, Replicated: replicated } = service.frame.Mode ?? {};
  if (isJob(service.frame)) {
    // A task that has completed stays complete, whatever becomes of its node.
    const tasks = view
      .tasksOfService(service.id)
      .filter((task) => task.status.state === "complete" || !isOnDownNode(view, task));
    return countJobTasks(service, tasks, job?.MaxConcurrent);
  }
  const { running, desired } = view.countTasksOfService(service.id);
  const canaries = canaryRevision(service) === undefined ? 0 : canaryCount(service.frame);
  const finished = countFinishedSlots(view, service.id);
  return {
    RunningTasks: running,
    DesiredTasks: Math.max(0, (replicated?.Replicas ?? desired) + canaries - finished),
    CompletedTasks: finished,
  };
}

/** Between its runs, a scheduled job desires no task. The completions are those of its last run. */
function countRunTasks(view: StoreView, id: ServiceId, { runs }: ScheduleState): ServiceStatus {
  const last = runs.findLast(({ state }) => state !== "skipped")?.number;
  const tasks = view.tasksOfService(id);
  const open = tasks.filter(({ status }) => !isTerminal(status.state));
  return {
    RunningTasks: open.filter(
      (task) => task.status.state === "running" && !isOnDownNode(view, task),
    ).length,
    DesiredTasks: open.filter(({ desired }) => shouldRun(desired)).length,
    CompletedTasks: tasks.filter(({ run, status }) => run === last && status.state === "complete")
      .length,
  };
}

/**
 * Counts the tasks of a job's current run. As in Docker, the desired number of a replicated job is
 * its maximum concurrency, and that of a global job is the number of tasks that are not complete.
 */
function countJobTasks(service: Service, all: readonly Task[], concurrent?: number): ServiceStatus {
  const tasks = all.filter((task) => task.revision === service.revision);
  const completed = tasks.filter((task) => task.status.state === "complete").length;
  const desired = tasks.filter(
    (task) => shouldRun(task.desired) && task.status.state !== "complete",
  );
  return {
    RunningTasks: tasks.filter((task) => task.status.state === "running").length,
    DesiredTasks: concurrent ?? desired.length,
    CompletedTasks: completed,
  };
}
