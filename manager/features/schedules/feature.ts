/** Runs jobs at the times of a cron expression. */
import type { Feature } from "../feature.js";
import { checkSchedule } from "./core/check-schedule.js";
import { planSchedule } from "./core/plan-schedule.js";
import { scheduleRoutes } from "./schedule-routes.js";

export const schedules: Feature = {
  routes: scheduleRoutes,
  planService: planSchedule,
  checkSpec: checkSchedule,
};
