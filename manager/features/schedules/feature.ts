/** Runs jobs at the times of a cron expression. */
import type { Feature } from "../feature.js";
import { checkSchedule } from "./core/check-schedule.js";
import { planSchedule } from "./core/plan-schedule.js";

export const schedules: Feature = {
  planService: planSchedule,
  checkSpec: checkSchedule,
};
