/** Lets the jobs of a simulation run again and again. */
import { areRunTimesSupported } from "../../shared/settings/core/run-times.js";

/** Without the feature `schedules` there is no such label, and the job runs once. */
export function scheduleLabels(expression: string): Record<string, string> {
  return areRunTimesSupported() ? { "skep.schedule": expression } : {};
}
