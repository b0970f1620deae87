/** A migration changes a stack's data once for each release. */
import { isScheduled } from "./schedule.js";
import { isJob, type Service } from "./service.js";

/** Whether the service is a job without a schedule, whatever it does. */
export function isMigration({ frame }: Service): boolean {
  return isJob(frame) && !isScheduled(frame);
}
