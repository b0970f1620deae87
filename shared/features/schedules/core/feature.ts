/** Schedules: a job runs at the times of a cron expression. */
import { cronProblem, nextTimeMs } from "../../../model/cron.js";
import type { SharedFeature } from "../../feature.js";

export const schedules: SharedFeature = {
  nextRunAtMs: (cron, afterMs) =>
    cronProblem(cron) === undefined ? nextTimeMs(cron, afterMs) : undefined,
};
