/**
 * A claim says that the last task of a slot has mounted the copy on a certain node. It is the evidence by which a
 * slot without a record gets its volume.
 */
import { Multimap } from "../../../../../shared/core/multimap.js";
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Node } from "../../../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import type { StoreView } from "../../../../store/core/view.js";
import {
  borrowsVolumes,
  slotName,
  taskMounts,
  userOfTask,
  type VolumeUser,
} from "../model/mounts.js";
import type { Report } from "../model/reports.js";

/** The `usedMs` of a task that has not ended, on a node that is not down. It is later than any time. */
export const IN_USE = Infinity;

export interface Claim {
  readonly slot: string;
  readonly user: VolumeUser;
  readonly task: Task;
  /** The copy that the task has mounted. */
  readonly report: Report;
  /** When the task is known to have used the copy last, or `IN_USE`. */
  readonly usedMs: number;
}

/** The claims on the copies of one name. Each slot has at most one. */
export class Claims {
  readonly #bySlot = new Map<string, Claim>();
  readonly #byNode = new Multimap<Claim>();

  constructor(view: StoreView, name: string, reports: readonly Report[]) {
    const mountable = reports.filter((report) => report.name === name);
    for (const claim of mountable.flatMap((report) => claimsOnCopy(view, report))) {
      const other = this.#bySlot.get(claim.slot);
      if (other === undefined || isLater(claim, other)) this.#bySlot.set(claim.slot, claim);
    }
    for (const claim of this.#bySlot.values()) this.#byNode.add(claim.report.node.id, claim);
  }

  all(): Iterable<Claim> {
    return this.#bySlot.values();
  }

  ofSlot(slot: string): Claim | undefined {
    return this.#bySlot.get(slot);
  }

  onNode(nodeId: NodeId): Claim[] {
    return this.#byNode.get(nodeId);
  }
}

function claimsOnCopy(view: StoreView, report: Report): Claim[] {
  const claims: Claim[] = [];
  for (const task of view.tasksOfNode(report.node.id)) {
    if (!isPlaced(task) || !taskMounts(view, task, report.name)) continue;
    const user = userOfTask(view, task);
    // Backup helpers and the services of `skep run` mount the volumes of other services.
    if (user === undefined || borrowsVolumes(user.service)) continue;
    const slot = slotName(user);
    // Another slot may have created the copy after such a task had ended.
    if (endedUnstarted(task) && report.slot !== slot) continue;
    claims.push({ slot, user, task, report, usedMs: lastUseMs(task, report.node) });
  }
  return claims;
}

function endedUnstarted({ ranAtMs, status: { container, state } }: Task): boolean {
  if (ranAtMs !== undefined) return false;
  return state === "rejected" || (state === "shutdown" && container === undefined);
}

/** A silent node does not say how long its task has run, so only the task's creation is certain. */
function lastUseMs({ createdAtMs, status }: Task, node: Node): number {
  if (status.state === "orphaned") return createdAtMs;
  if (isTerminal(status.state)) return status.atMs;
  return node.status.state === "down" ? createdAtMs : IN_USE;
}

/** A task that uses its copy now comes before one that does not. Otherwise the newer task counts. */
function isLater(claim: Claim, other: Claim): boolean {
  const isInUse = claim.usedMs === IN_USE;
  const isOtherInUse = other.usedMs === IN_USE;
  if (isInUse !== isOtherInUse) return isInUse;
  return claim.task.createdAtMs > other.task.createdAtMs;
}
