/**
 * How many tasks of each service run and should run. Kept up to date with every change, because
 * counting a million tasks for each `service ls` would block the manager.
 */
import type { NodeId, ServiceId } from "../../../shared/model/ids.js";
import { isDown, type Node } from "../../../shared/model/node.js";
import type { Task } from "../../../shared/model/task.js";

/** Tasks on nodes that are down are not counted, although they may still be running. */
export interface TaskCount {
  /** The tasks in any state. */
  readonly all: number;
  /** The tasks that have the observed state `running`, and are ready. */
  readonly running: number;
  /** The tasks that fail their readiness check. */
  readonly notReady: number;
  /** The tasks that have the desired state `running`. */
  readonly desired: number;
}

const NONE: TaskCount = { all: 0, running: 0, notReady: 0, desired: 0 };

export class TaskCounts {
  readonly #counts = new Map<ServiceId, Record<keyof TaskCount, number>>();

  of(serviceId: ServiceId): TaskCount {
    return { ...(this.#counts.get(serviceId) ?? NONE) };
  }

  /** @param change 1 adds the task, -1 takes it away */
  count({ desired, serviceId, status }: Task, change: 1 | -1): void {
    let count = this.#counts.get(serviceId);
    if (count === undefined) {
      count = { ...NONE };
      this.#counts.set(serviceId, count);
    }
    count.all += change;
    if (status.notReady !== undefined) count.notReady += change;
    else if (status.state === "running") count.running += change;
    if (desired === "running") count.desired += change;
    if (count.all === 0) this.#counts.delete(serviceId);
  }
}

export function isOnDownNode(
  view: { node(id: NodeId): Node | undefined },
  { nodeId }: Task,
): boolean {
  return nodeId !== undefined && isDown(view.node(nodeId));
}
