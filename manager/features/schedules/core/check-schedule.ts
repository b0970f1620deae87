/** Checks that the settings of a schedule fit the service, and warns of settings without the expected effect. */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { InvalidFieldError } from "../../../../shared/errors/invalid-field.js";
import { canarySettings } from "../../../../shared/model/canary.js";
import { cronProblem } from "../../../../shared/model/cron.js";
import {
  ADDRESS_JOB_FORMAT,
  CRONJOB_LABELS,
  isAddressJob,
  isScheduled,
  SCHEDULE_FORMAT,
  SCHEDULE_LABELS,
  scheduleOf,
} from "../../../../shared/model/schedule.js";
import { isJob, type Service, serviceName } from "../../../../shared/model/service.js";
import { ON_ROUTERS } from "../../../../shared/model/settings/table/schedule.js";
import { checkReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { addressJobProblem } from "../../routes/address-jobs/core/check-address-job.js";

/** @throws InvalidArgumentError */
export function checkSchedule(frame: ServiceFrame): void {
  const problem = scheduleProblem(frame);
  if (problem === undefined) return;
  const isOwn = frame.Labels?.[SCHEDULE_LABELS.cron] !== undefined;
  throw new InvalidFieldError(isOwn ? `Labels.${SCHEDULE_LABELS.cron}` : "Labels", problem);
}

function scheduleProblem(frame: ServiceFrame): string | undefined {
  const { Labels = {} } = frame;
  const schedule = scheduleOf(frame);
  if (schedule === undefined) {
    const label = Object.values(SCHEDULE_LABELS).find((name) => name in Labels);
    return label && `the label ${label} needs a schedule`;
  }
  const isOwn = SCHEDULE_LABELS.cron in Labels;
  if (isOwn && !isJob(frame))
    return "only a job can have a schedule: create the service with the mode replicated-job or global-job";
  if (!isOwn && !(CRONJOB_LABELS.schedule in Labels))
    return `the label ${CRONJOB_LABELS.enable} needs the label ${CRONJOB_LABELS.schedule}`;
  if (canarySettings(frame).count > 0) return "a service with a schedule cannot have canaries";
  return isAddressJob(frame) ? addressJobProblem(frame) : cronProblem(schedule.cron);
}

/**
 * @throws FailedPreconditionError if a manager of an earlier release would run the job at once
 * @throws InvalidArgumentError if the job would lose its schedule, or change to or from an address job
 */
export function checkScheduleChange(
  view: StoreView,
  { frame: after }: Service,
  before?: Service,
): void {
  if (before === undefined) {
    if (isAddressJob(after)) checkReadableByManagers(view, ADDRESS_JOB_FORMAT);
    return;
  }
  if (after === before.frame) return;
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

export function scheduleWarnings(frame: ServiceFrame, template: TaskSpec): string[] {
  const schedule = scheduleOf(frame);
  if (schedule === undefined) return [];
  const { Condition, MaxAttempts = 0 } = template.RestartPolicy ?? {};
  const ends = schedule.timeoutMs < Infinity || schedule.overlap === "replace";
  if (ends || Condition === "none" || MaxAttempts > 0) return [];
  return [
    "a run whose task keeps failing never ends: set a timeout, a number of restart attempts, or the restart condition none.",
  ];
}
