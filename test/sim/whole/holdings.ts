/**
 * CPU and memory held by tasks, computed from the store each time, independently of the scheduler.
 */
import type { StoreView } from "../../../manager/store/core/view.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { isTerminal } from "../../../shared/model/task-state.js";

export interface Amounts {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
}

export function capacityOf({ description }: Node): Amounts {
  const { NanoCPUs: nanoCpus = 0, MemoryBytes: memoryBytes = 0 } = description?.Resources ?? {};
  return { nanoCpus, memoryBytes };
}

/** From the placement until the end has been reported, including tasks on unreachable hosts. */
export function holdersOn(view: StoreView, nodeId: NodeId): readonly Task[] {
  return view
    .tasksOfNode(nodeId)
    .filter((task) => isPlaced(task) && !isTerminal(task.status.state));
}

/** The task among these whose room the successor shares, because it starts only after that task's end. */
export function roomSharedBy(successor: Task, tasks: readonly Task[]): Task | undefined {
  return tasks.find(({ id, nodeId }) => id === successor.replaces && nodeId === successor.nodeId);
}

export function reservedBy(view: StoreView, tasks: readonly Task[]): Amounts {
  let nanoCpus = 0;
  let memoryBytes = 0;
  for (const task of tasks) {
    const own = reservationOf(view, task);
    const shared = reservationOf(view, roomSharedBy(task, tasks));
    nanoCpus += Math.max(0, own.nanoCpus - shared.nanoCpus);
    memoryBytes += Math.max(0, own.memoryBytes - shared.memoryBytes);
  }
  return { nanoCpus, memoryBytes };
}

function reservationOf(view: StoreView, task: Task | undefined): Amounts {
  const template = task && view.revision(task.serviceId, task.revision)?.template;
  const { NanoCPUs = 0, MemoryBytes = 0 } = template?.Resources?.Reservations ?? {};
  return { nanoCpus: NanoCPUs, memoryBytes: MemoryBytes };
}

export function fitsInto(capacity: Amounts, held: Amounts): boolean {
  return held.nanoCpus <= capacity.nanoCpus && held.memoryBytes <= capacity.memoryBytes;
}

export function amountsText({ nanoCpus, memoryBytes }: Amounts): string {
  return `${nanoCpus / 1e9} CPU, ${memoryBytes / 2 ** 20} MiB`;
}
