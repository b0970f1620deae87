/** What the holds on volumes mean for a task of this node. */
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { isBackupHelper } from "../../../shared/model/backup.js";
import type { Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import { fillPlaceholders, placeholderValues } from "../../../shared/template/core/placeholders.js";
import type { Assignment } from "./apply-assignments.js";

/** Whether the task mounts one of the `held` volumes. */
export function mountsHeldVolume(
  assignment: Assignment,
  held: readonly string[],
  host?: NodeDescription,
): boolean {
  return held.length > 0 && mountedVolumes(assignment, host).some((name) => held.includes(name));
}

/** The names of the task's local volumes. The helpers of backups have none here, because they are never held or fenced. */
export function mountedVolumes(
  { task, template }: Assignment,
  { Hostname: hostname = "", Platform = {} }: NodeDescription = {},
): readonly string[] {
  const { id: taskId, nodeId, serviceId, slot } = task;
  if (template === undefined || nodeId === undefined) return [];
  const names = localVolumes(template.template);
  if (names.length === 0 || isBackupHelper({ Labels: template.serviceLabels })) return [];
  const host = { nodeId, hostname };
  const values = placeholderValues({ taskId, serviceId, slot, template }, host, Platform);
  try {
    return names.map((name) => fillPlaceholders(name, values));
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) return []; // the engine will refuse the task
    throw cause;
  }
}

/**
 * Whether `successor` replaces `task` in its slot. The command that placed the successor has also
 * shut `task` down, even if that order has not reached this node yet.
 */
export function precedes(task: Task, successor: Task): boolean {
  const { run, serviceId, slot, version } = successor;
  if (task.serviceId !== serviceId || task.slot !== slot || task.run !== run) return false;
  return task.version < version || !shouldRun(task.desired);
}
