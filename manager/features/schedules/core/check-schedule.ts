/** Checks the times of a schedule, in Skep's labels or in those of swarm-cronjob. */
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { cronProblem } from "../../../../shared/model/cron.js";
import {
  CRONJOB_LABELS,
  isAddressJob,
  SCHEDULE_LABELS,
  scheduleOf,
} from "../../../../shared/model/schedule.js";
import { invalidSchedule } from "../../../api/services/core/checks/check-runs.js";

/** @throws InvalidArgumentError */
export function checkSchedule(frame: ServiceFrame): void {
  const { Labels = {} } = frame;
  const schedule = scheduleOf(frame);
  if (schedule === undefined || isAddressJob(frame)) return;
  const hasTimes = SCHEDULE_LABELS.cron in Labels || CRONJOB_LABELS.schedule in Labels;
  const problem = hasTimes
    ? cronProblem(schedule.cron)
    : `the label ${CRONJOB_LABELS.enable} needs the label ${CRONJOB_LABELS.schedule}`;
  if (problem !== undefined) throw invalidSchedule(frame, problem);
}
