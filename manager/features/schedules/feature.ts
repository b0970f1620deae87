/** Runs jobs at the times of a cron expression. */
import type { Feature } from "../feature.js";
import { checkSchedule, checkScheduleChange, scheduleWarnings } from "./core/check-schedule.js";
import { planSchedule } from "./core/plan-schedule.js";
import { scheduleRoutes } from "./schedule-routes.js";

export const schedules: Feature = {
  routes: scheduleRoutes,
  planService: planSchedule,
  checkSpec: checkSchedule,
  checkServiceChange: checkScheduleChange,
  serviceWarnings: (_view, { service, template }) => scheduleWarnings(service.frame, template),
};
