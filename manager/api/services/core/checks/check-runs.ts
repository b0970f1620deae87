/** Checks what every job with runs needs, whichever feature begins its runs. */
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import { canarySettings } from "../../../../../shared/model/canary.js";
import {
  isAddressJob,
  isScheduled,
  SCHEDULE_FORMAT,
  SCHEDULE_LABELS,
  scheduleOf,
} from "../../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { ON_ROUTERS } from "../../../../../shared/model/settings/table/schedule.js";
import { areRunTimesSupported } from "../../../../../shared/settings/core/run-times.js";
import { checkReadableByManagers } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";

/** @throws InvalidArgumentError */
export function checkRuns(frame: ServiceFrame): void {
  const problem = runsProblem(frame);
  if (problem !== undefined) throw invalidSchedule(frame, problem);
}

export function invalidSchedule({ Labels = {} }: ServiceFrame, problem: string): InvalidFieldError {
  const isOwn = SCHEDULE_LABELS.cron in Labels;
  return new InvalidFieldError(isOwn ? `Labels.${SCHEDULE_LABELS.cron}` : "Labels", problem);
}

function runsProblem(frame: ServiceFrame): string | undefined {
  const { Labels = {} } = frame;
  if (!isScheduled(frame)) {
    const label = Object.values(SCHEDULE_LABELS).find((name) => name in Labels);
    return label && `the label ${label} needs a schedule`;
  }
  // Otherwise the job would be accepted, and would never start.
  if (!isAddressJob(frame) && !areRunTimesSupported())
    return `this build of Skep supports no schedule but ${ON_ROUTERS}`;
  if (SCHEDULE_LABELS.cron in Labels && !isJob(frame))
    return "only a job can have a schedule: create the service with the mode replicated-job or global-job";
  if (canarySettings(frame).count > 0) return "a service with a schedule cannot have canaries";
  return undefined;
}

/**
 * @throws FailedPreconditionError if a manager of an earlier release would run the job at once
 * @throws InvalidArgumentError if the job would lose its schedule, or change to or from an address job
 */
export function checkScheduleChange(view: StoreView, before: Service, after: ServiceFrame): void {
  // Otherwise a run could have the program of an address job, and no addresses.
  if (isAddressJob(after) !== isAddressJob(before.frame))
    throw new InvalidArgumentError(
      `the schedule of ${serviceName(after)} cannot change to or from ${ON_ROUTERS}: remove the service, and create it again`,
    );
  if (isScheduled(after) && !isScheduled(before.frame))
    checkReadableByManagers(view, SCHEDULE_FORMAT);
  if (before.schedule !== undefined && isJob(after) && !isScheduled(after))
    throw new InvalidArgumentError(
      `without its schedule, the job ${serviceName(after)} would run at once: suspend the schedule, or remove the service`,
    );
}

export function runWarnings(frame: ServiceFrame, template: TaskSpec): string[] {
  const schedule = scheduleOf(frame);
  if (schedule === undefined) return [];
  const { Condition, MaxAttempts = 0 } = template.RestartPolicy ?? {};
  const ends = schedule.timeoutMs < Infinity || schedule.overlap === "replace";
  if (ends || Condition === "none" || MaxAttempts > 0) return [];
  return [
    "a run whose task keeps failing never ends: set a timeout, a number of restart attempts, or the restart condition none.",
  ];
}
