/** Which copy each slot has used last. It tells a record of its slots; a slot that has a record follows that. */
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { isTerminal } from "../../../../shared/model/task-state.js";
import type { StoreView } from "../../../store/core/view.js";
import {
  borrowsVolumes,
  slotName,
  taskMounts,
  userOfTask,
  type VolumeUser,
} from "../model/mounts.js";
import type { Report } from "../model/reports.js";

export interface Claim {
  readonly slot: string;
  readonly user: VolumeUser;
  readonly task: Task;
  readonly report: Report;
  /** When the task is known to have used the copy last. It is infinite for one that does so now. */
  readonly usedMs: number;
}

/** @returns the claims by slot */
export function claimsOn(
  view: StoreView,
  name: string,
  reports: readonly Report[],
): ReadonlyMap<string, Claim> {
  const claims = new Map<string, Claim>();
  for (const report of reports.filter((one) => one.name === name)) {
    for (const task of view.tasksOfNode(report.node.id)) {
      const user = isPlaced(task) && taskMounts(view, task, name) && userOfTask(view, task);
      if (user === false || user === undefined || borrowsVolumes(user.service)) continue;
      if (endedUnstarted(task) && report.slot !== slotName(user)) continue;
      const claim = { slot: slotName(user), user, task, report, usedMs: usedMs(task, report) };
      const other = claims.get(claim.slot);
      if (other === undefined || isLater(claim, other)) claims.set(claim.slot, claim);
    }
  }
  return claims;
}

/** Such a task has not used the copy, which another slot may have created on its node later. */
function endedUnstarted({ ranAtMs, status: { container, state } }: Task): boolean {
  if (ranAtMs !== undefined) return false;
  return state === "rejected" || (state === "shutdown" && container === undefined);
}

function usedMs({ createdAtMs, status }: Task, { node }: Report): number {
  if (isTerminal(status.state)) return status.state === "orphaned" ? createdAtMs : status.atMs;
  return node.status.state === "down" ? createdAtMs : Infinity;
}

function isLater(a: Claim, b: Claim): boolean {
  const isLive = a.usedMs === Infinity;
  return isLive === (b.usedMs === Infinity) ? a.task.createdAtMs > b.task.createdAtMs : isLive;
}
