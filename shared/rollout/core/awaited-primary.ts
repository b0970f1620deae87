/** A service with a primary check is complete only when exactly one of its tasks claims the role. */
import { primaryAlias } from "../../model/primary-alias.js";
import type { Observation } from "./count-tasks.js";

/** @returns the reason to wait, if there is one */
export function awaitedPrimary({
  service: { Spec, UpdateStatus },
  tasks,
}: Observation): string | undefined {
  // While an update holds, only its canaries are observed.
  if (!primaryAlias(Spec, Spec.TaskTemplate) || UpdateStatus?.Canaries !== undefined)
    return undefined;
  const statuses = tasks
    .filter((task) => task.DesiredState === "running")
    .map((task) => task.Status);
  if (statuses.some(({ Role }) => Role === "superseded"))
    return "several tasks claim to be the primary";
  if (statuses.length === 0 || statuses.some(({ Role }) => Role === "primary")) return undefined;
  const detail = statuses.find(({ RoleDetail }) => RoleDetail !== undefined)?.RoleDetail;
  return `no task is the primary yet${detail === undefined ? "" : `: ${detail}`}`;
}
