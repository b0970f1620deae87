/** What the stored assignments say about the node's pool. The agent sets it, and the worker's other parts read it. */
import type { PoolAssignments } from "../../shared/model/standby/replication.js";

const NOTHING: PoolAssignments = { replications: [], currentCopies: [] };

export class AssignedPool {
  readonly #listeners = new Set<() => void>();
  #current: PoolAssignments | undefined;

  /**
   * It is durable, and the same object until it changes. It is undefined until the agent has read its files, and
   * on a node without these files until a manager has sent assignments.
   */
  get current(): PoolAssignments | undefined {
    return this.#current;
  }

  /**
   * The listener is called before the agent passes the tasks of the same assignments to their runners. It must not throw.
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** @param stored undefined if the assignments say nothing about the pool */
  set(stored: PoolAssignments = NOTHING): void {
    if (JSON.stringify(stored) === JSON.stringify(this.#current)) return;
    this.#current = stored;
    for (const listener of this.#listeners) listener();
  }
}
