/**
 * Lets the successors of a stop-first update be placed while their predecessors still run. The node
 * loads count both tasks, and are adjusted here only for the time of a decision.
 */
import type { TaskId } from "../../../shared/model/ids.js";
import { holdsResources } from "../../../shared/model/resources.js";
import { predecessorOf, type TaskLookup } from "../../../shared/model/successor.js";
import type { Task } from "../../../shared/model/task.js";
import type { Demand } from "./demand.js";
import type { NodeIndex } from "./node-index.js";
import type { NodeLoad } from "./node-load.js";
import {
  type BoundGroup,
  placeBoundTasks,
  type Placement,
  placeTasks,
  type TaskGroup,
} from "./place-tasks.js";
import type { TaskKind } from "./task-kind.js";

interface SchedulerAccess {
  readonly index: NodeIndex;
  /** The tasks as the scheduler has observed them. */
  readonly tasks: TaskLookup;
  readonly demandOf: (task: Task) => Demand;
  readonly kindOf: (task: Task) => TaskKind;
}

interface Predecessor {
  readonly task: Task;
  readonly load: NodeLoad;
}

export class Successions {
  readonly #scheduler: SchedulerAccess;
  /** The successors with a reservation that are placed and not started. */
  readonly #placed = new Map<TaskId, Task>();

  constructor(scheduler: SchedulerAccess) {
    this.#scheduler = scheduler;
  }

  observe(task: Task): void {
    if (task.replaces === undefined) return;
    const isPreparing = task.desired === "ready" && holdsResources(task);
    if (isPreparing && !this.#scheduler.demandOf(task).isFree) this.#placed.set(task.id, task);
    else this.#placed.delete(task.id);
  }

  /** During `decide`, two tasks that share their room reserve only the larger of their amounts. */
  withSharedRoom<T>(decide: () => T): T {
    const { demandOf } = this.#scheduler;
    const overlaps: { readonly load: NodeLoad; readonly demand: Demand }[] = [];
    for (const successor of this.#placed.values()) {
      const old = this.#predecessorOf(successor);
      if (old === undefined || old.task.nodeId !== successor.nodeId) continue;
      overlaps.push({ load: old.load, demand: overlapOf(demandOf(successor), demandOf(old.task)) });
    }
    for (const { demand, load } of overlaps) this.#changing(load).release(demand, undefined);
    const decisions = decide();
    for (const { demand, load } of overlaps) this.#changing(load).reserve(demand, undefined);
    return decisions;
  }

  /** Places tasks in free room. Their predecessors do not count when the tasks are spread. */
  placeInFreeRoom(group: Omit<TaskGroup, "tasks">, tasks: readonly Task[]): Placement[] {
    const { maxPerNode, newVolumesOn } = group.demand;
    // The predecessor of another slot may outlast this one's, so it counts against a limit.
    const isLimited = maxPerNode > 0 || newVolumesOn !== undefined;
    if (isLimited && tasks.some(({ replaces }) => replaces !== undefined))
      return tasks.flatMap((task) => this.#placeTogether(group, [task]));
    return this.#placeTogether(group, tasks);
  }

  /** Places at most `limit` of the tasks, each in the room of its own predecessor. */
  placeInOldRoom(group: BoundGroup, limit: number): Placement[] {
    const { demandOf, index } = this.#scheduler;
    const placements: Placement[] = [];
    for (const successor of group.tasks) {
      if (placements.length >= limit) break;
      const old = this.#predecessorOf(successor);
      if (old === undefined) continue;
      const nodeId = old.load.node.id;
      if ((successor.nodeId ?? nodeId) !== nodeId) continue;
      this.#changing(old.load).release(demandOf(old.task), old.task.generics);
      this.#count(old, -1);
      const tasks = [{ ...successor, nodeId }];
      placements.push(...placeBoundTasks(index, { ...group, tasks }, 1));
      this.#changing(old.load).reserve(demandOf(old.task), old.task.generics);
      this.#count(old, 1);
    }
    return placements;
  }

  #placeTogether(group: Omit<TaskGroup, "tasks">, tasks: readonly Task[]): Placement[] {
    const predecessors = tasks
      .map((task) => this.#predecessorOf(task))
      .filter((old) => old !== undefined);
    for (const old of predecessors) this.#count(old, -1);
    const ids = tasks.map(({ id }) => id);
    const placements = placeTasks(this.#scheduler.index, { ...group, tasks: ids });
    for (const old of predecessors) this.#count(old, 1);
    return placements;
  }

  #predecessorOf(successor: Task): Predecessor | undefined {
    const task = predecessorOf(this.#scheduler.tasks, successor);
    if (task?.nodeId === undefined || !holdsResources(task)) return undefined;
    const load = this.#scheduler.index.get(task.nodeId);
    return load?.node.status.state === "ready" ? { task, load } : undefined;
  }

  #count({ load, task }: Predecessor, change: 1 | -1): void {
    this.#scheduler.index.countTask(this.#changing(load), this.#scheduler.kindOf(task), change);
  }

  #changing(load: NodeLoad): NodeLoad {
    this.#scheduler.index.changing(load.node.id);
    return load;
  }
}

function overlapOf(successor: Demand, { resources: old }: Demand): Demand {
  const resources = {
    nanoCpus: Math.min(successor.resources.nanoCpus, old.nanoCpus),
    memoryBytes: Math.min(successor.resources.memoryBytes, old.memoryBytes),
    pids: Math.min(successor.resources.pids, old.pids),
  };
  return { ...successor, resources, hostPorts: [] };
}
