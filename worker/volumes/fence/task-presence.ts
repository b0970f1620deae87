/** Which tasks may have a running container, from what the engine has answered. In doubt, a task may run. */
import type { TaskId } from "../../../shared/model/ids.js";

export class TaskPresence {
  readonly #present = new Set<TaskId>();
  /** Until the engine has listed its tasks, only these are known not to run. */
  #ended: Set<TaskId> | undefined = new Set();

  /** Undefined until the engine has listed its tasks. */
  get all(): ReadonlySet<TaskId> | undefined {
    return this.#ended === undefined ? this.#present : undefined;
  }

  mayRun(taskId: TaskId): boolean {
    return this.#ended === undefined ? this.#present.has(taskId) : !this.#ended.has(taskId);
  }

  /** Only the first list counts, because the agent inspects each task after every list. */
  listed(taskIds: readonly TaskId[]): void {
    if (this.#ended === undefined) return;
    for (const taskId of taskIds) if (!this.#ended.has(taskId)) this.#present.add(taskId);
    this.#ended = undefined;
  }

  add(taskId: TaskId): void {
    this.#present.add(taskId);
    this.#ended?.delete(taskId);
  }

  delete(taskId: TaskId): void {
    this.#present.delete(taskId);
    this.#ended?.add(taskId);
  }
}
