/** Tasks with indexes by service, slot, node and observed state. */
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { ObservedState } from "../../../shared/model/task-state.js";
import { GroupIndex } from "./group-index.js";
import { SlotIndex } from "./slot-index.js";
import { type Rows, Table } from "./table.js";

/**
 * `TaskTable` has the committed tasks, `LayerTaskTable` the speculative ones. Lists are ordered by
 * id.
 */
export interface TaskRows extends Rows<TaskId, Task> {
  ofService(id: ServiceId): readonly Task[];
  /** Unordered. */
  visitService(id: ServiceId, visit: (task: Task) => void): void;
  ofSlot(id: ServiceId, slot: number): readonly Task[];
  ofNode(id: NodeId): readonly Task[];
  inState(state: ObservedState): readonly Task[];
  anyOfService(id: ServiceId): boolean;
}

export const serviceOf = (task: Task): ServiceId => task.serviceId;
export const nodeOf = (task: Task): NodeId | undefined => task.nodeId;
export const stateOf = (task: Task): ObservedState => task.status.state;

/** The loops list only waiting tasks by their state. An index of the others would be as large as the table. */
const isIndexed = (state: ObservedState): boolean => state === "new" || state === "pending";

export class TaskTable implements TaskRows {
  readonly #byService = new GroupIndex<TaskId, Task, ServiceId>(serviceOf);
  readonly #byNode = new GroupIndex<TaskId, Task, NodeId>(nodeOf);
  readonly #byState = new GroupIndex<TaskId, Task, ObservedState>(({ status }) =>
    isIndexed(status.state) ? status.state : undefined,
  );
  readonly #countsByState = new Map<ObservedState, number>();
  readonly #bySlot = new SlotIndex();
  readonly #table = new Table<TaskId, Task>([
    this.#byService,
    this.#byNode,
    this.#byState,
    this.#bySlot,
  ]);
  readonly #get = (id: TaskId): Task | undefined => this.#table.get(id);

  get size(): number {
    return this.#table.size;
  }

  get(id: TaskId): Task | undefined {
    return this.#table.get(id);
  }

  all(): readonly Task[] {
    return this.#table.all();
  }

  /** Unordered. */
  values(): IterableIterator<Task> {
    return this.#table.values();
  }

  put(id: TaskId, before: Task | undefined, after: Task | undefined): void {
    this.#table.put(id, before, after);
    if (before !== undefined) this.#count(stateOf(before), -1);
    if (after !== undefined) this.#count(stateOf(after), 1);
  }

  ofService(id: ServiceId): readonly Task[] {
    return this.#byService.list(id, this.#get);
  }

  visitService(id: ServiceId, visit: (task: Task) => void): void {
    for (const taskId of this.#byService.ids(id)) {
      const task = this.#table.get(taskId);
      if (task !== undefined) visit(task);
    }
  }

  ofSlot(id: ServiceId, slot: number): readonly Task[] {
    return this.#bySlot.list(id, slot, this.#get);
  }

  ofNode(id: NodeId): readonly Task[] {
    return this.#byNode.list(id, this.#get);
  }

  inState(state: ObservedState): readonly Task[] {
    if (isIndexed(state)) return this.#byState.list(state, this.#get);
    return this.all().filter((task) => stateOf(task) === state);
  }

  anyOfService(id: ServiceId): boolean {
    return this.countOfService(id) > 0;
  }

  countInState(state: ObservedState): number {
    return this.#countsByState.get(state) ?? 0;
  }

  countOfService(id: ServiceId): number {
    return this.#byService.size(id);
  }

  /** Unordered. */
  idsOfService(id: ServiceId): Iterable<TaskId> {
    return this.#byService.ids(id);
  }

  #count(state: ObservedState, change: 1 | -1): void {
    this.#countsByState.set(state, this.countInState(state) + change);
  }
}
