/** Describes an ended task for the archive of logs. */
import { isOneOff } from "../../../shared/model/one-off.js";
import type { TaskStatus } from "../../../shared/model/task.js";
import { isTerminal } from "../../../shared/model/task-state.js";
import type { EndedTask } from "../../logs/core/retention.js";
import type { Assignment } from "./apply-assignments.js";

/** @returns undefined if the task's log is not kept */
export function endedTask(
  { task, template }: Assignment,
  { atMs, state }: TaskStatus,
  wallMs: number,
): EndedTask | undefined {
  if (template === undefined || state === "rejected") return undefined;
  // The output of `skep run` is an operator's session or a dump, which viewers must not find later.
  if (isOneOff(template.template.ContainerSpec)) return undefined;
  return {
    taskId: task.id,
    serviceId: task.serviceId,
    serviceName: template.serviceName,
    slot: task.slot,
    revision: task.revision,
    endedAtMs: isTerminal(state) ? atMs : wallMs,
    hasFailed: state === "failed",
  };
}
