/** Speculative tables: rows and tasks over their committed counterparts. */
import type { NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import type { ObservedState } from "../../../shared/model/task-state.js";
import { Layer, type Version } from "./layer.js";
import { LayerIndex } from "./layer-index.js";
import { type Identified, mergeById } from "./listing.js";
import type { Rows } from "./table.js";
import { nodeOf, serviceOf, stateOf, type TaskRows, type TaskTable } from "./task-table.js";

export class LayerTable<Id extends string, T extends Identified<Id>> implements Rows<Id, T> {
  readonly layer: Layer<Id, T>;
  readonly #base: Rows<Id, T>;
  readonly #currentCommand: () => number;
  #sizeChange = 0;

  constructor(
    base: Rows<Id, T>,
    currentCommand: () => number,
    onChain?: (id: Id, before: Version<T> | undefined, after: Version<T> | undefined) => void,
  ) {
    this.#base = base;
    this.#currentCommand = currentCommand;
    this.layer = new Layer((id, before, after) => {
      this.#sizeChange += countChange(after) - countChange(before);
      onChain?.(id, before, after);
    });
  }

  get size(): number {
    return this.#base.size + this.#sizeChange;
  }

  get(id: Id): T | undefined {
    const chain = this.layer.chains.get(id);
    return chain === undefined ? this.#base.get(id) : chain.value;
  }

  all(): readonly T[] {
    const { chains } = this.layer;
    if (chains.size === 0) return this.#base.all();
    return mergeById(this.#base.all(), chains.keys(), (id) => chains.get(id)?.value);
  }

  put(id: Id, before: T | undefined, after: T | undefined): void {
    this.layer.write(id, before, after, this.#currentCommand());
  }
}

/** Difference in row count between the newest and the committed version of a row. */
function countChange<T>(chain: Version<T> | undefined): number {
  if (chain === undefined) return 0;
  let end = chain;
  while (end.prior !== undefined) end = end.prior;
  return countOf(chain) - countOf(end);
}

function countOf<T>(version: Version<T>): number {
  return version.value === undefined ? 0 : 1;
}

export class LayerTaskTable implements TaskRows {
  readonly #base: TaskTable;
  readonly #rows: LayerTable<TaskId, Task>;
  readonly #groups: readonly LayerIndex<TaskId, Task>[];
  readonly #byService: LayerIndex<TaskId, Task>;
  readonly #byNode: LayerIndex<TaskId, Task>;
  readonly #byState: LayerIndex<TaskId, Task>;
  readonly #bySlot: LayerIndex<TaskId, Task>;

  constructor(base: TaskTable, currentCommand: () => number) {
    this.#base = base;
    this.#rows = new LayerTable<TaskId, Task>(base, currentCommand, (id, before, after) => {
      for (const group of this.#groups) group.chainChanged(id, before, after);
    });
    const { chains } = this.#rows.layer;
    this.#byService = new LayerIndex(chains, serviceOf);
    this.#byNode = new LayerIndex(chains, nodeOf);
    this.#byState = new LayerIndex(chains, stateOf);
    this.#bySlot = new LayerIndex(chains, (task) => slotKey(task.serviceId, task.slot));
    this.#groups = [this.#byService, this.#byNode, this.#byState, this.#bySlot];
  }

  get layer(): Layer<TaskId, Task> {
    return this.#rows.layer;
  }

  get size(): number {
    return this.#rows.size;
  }

  get(id: TaskId): Task | undefined {
    return this.#rows.get(id);
  }

  all(): readonly Task[] {
    return this.#rows.all();
  }

  put(id: TaskId, before: Task | undefined, after: Task | undefined): void {
    this.#rows.put(id, before, after);
  }

  ofService(id: ServiceId): readonly Task[] {
    return this.#byService.list(id, this.#base.ofService(id));
  }

  visitService(id: ServiceId, visit: (task: Task) => void): void {
    this.ofService(id).forEach(visit);
  }

  ofSlot(id: ServiceId, slot: number): readonly Task[] {
    return this.#bySlot.list(slotKey(id, slot), this.#base.ofSlot(id, slot));
  }

  ofNode(id: NodeId): readonly Task[] {
    return this.#byNode.list(id, this.#base.ofNode(id));
  }

  inState(state: ObservedState): readonly Task[] {
    return this.#byState.list(state, this.#base.inState(state));
  }

  anyOfService(id: ServiceId): boolean {
    const touched = this.#byService.affectedIds(id);
    // Each touched task hides at most one committed task, so a larger number of committed tasks
    // means that some are visible.
    if (this.#base.countOfService(id) > touched.size) return true;
    for (const taskId of touched) if (this.get(taskId)?.serviceId === id) return true;
    for (const taskId of this.#base.idsOfService(id)) if (!touched.has(taskId)) return true;
    return false;
  }
}

function slotKey(id: ServiceId, slot: number): string {
  return `${id}/${slot}`;
}
