/**
 * Finds the failed deployments that no update reports: a new service has no update, the failure
 * action `continue` ignores failures, and an update waits for ever for a task that no node accepts.
 */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { isBackupHelper } from "../../../../shared/model/backup.js";
import { isDnsChallenge } from "../../../../shared/model/dns-challenge.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import {
  isJob,
  isUpdatePaused,
  type Service,
  serviceName,
} from "../../../../shared/model/service.js";
import { isHostFailure, isPlaced, type Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import {
  latestTask,
  slotKey,
  slotOf,
  tasksOfSlot,
} from "../../../orchestration/orchestrator/core/slot.js";
import type { StoreView } from "../../../store/core/view.js";
import { releaseOccurrence, reportingRelease } from "./failed-release.js";
import { errorOf, type Notification, notification } from "./notification.js";

/** Until the first check, tasks may fail because a service that they need is still starting. */
export const CHECK_PERIOD_MS = 2 * MINUTE_MS;
/** After this time since its last change, a service that fails is no longer a failed deployment. */
export const CHECKED_FOR_MS = 10 * MINUTE_MS;
/**
 * A slot counts as recovered only this long after its last failure, because a task that keeps
 * crashing may be running at the moment of the check.
 */
const RECOVERED_AFTER_MS = MINUTE_MS;

export function stalledDeployment(
  service: Service,
  view: StoreView,
  wallMs: number,
): Notification | undefined {
  if (
    isUpdatePaused(service.update) ||
    isBackupHelper(service.frame) ||
    isOneOff(service.frame) ||
    isDnsChallenge(service.frame)
  )
    return undefined;
  // The services of a stack are checked at the same moment, and reading all of their tasks would
  // block the manager.
  const { all, running } = view.countTasksOfService(service.id);
  if (running === all) return undefined;
  const isStalled = (task: Task): boolean =>
    task.revision === service.revision &&
    (isUnplaceable(task) ||
      task.status.notReady?.isOverdue === true ||
      keepsFailing(task, service, view, wallMs));
  const task = view.tasksOfService(service.id).find(isStalled);
  if (task === undefined) return undefined;
  const name = serviceName(service.frame);
  const problem = isUnplaceable(task) ? "a task cannot be placed" : "its tasks fail";
  const message = `The deployment of ${name} failed, because ${problem}: ${errorOf(task)}`;
  const content = { event: "deployment.failed", name, message, atMs: wallMs } as const;
  const release = reportingRelease(view, service);
  return notification(
    content,
    release ? releaseOccurrence(release) : [service.id, service.revision],
  );
}

function isUnplaceable(task: Task): boolean {
  return shouldRun(task.desired) && !isPlaced(task) && (task.status.error ?? "") !== "";
}

function keepsFailing(task: Task, service: Service, view: StoreView, wallMs: number): boolean {
  if (task.status.state !== "failed" && task.status.state !== "rejected") return false;
  if (isHostFailure(task.status)) return false;
  const agoMs = wallMs - task.updatedAtMs;
  if (agoMs > CHECKED_FOR_MS) return false;
  const key = slotKey(task);
  const latest = latestTask(slotOf(key, tasksOfSlot(view, service.id, key)));
  if (latest === undefined || latest.status.state === "complete") return false;
  // A job without further attempts has a notification of its own.
  const belongsToJob = isJob(service.frame) || task.run !== undefined;
  if (belongsToJob && !shouldRun(latest.desired)) return false;
  return latest.status.state !== "running" || agoMs < RECOVERED_AFTER_MS;
}
