/**
 * Programs the network namespace of every task on this node: the nftables table of virtual
 * addresses, and routes to the other subnets of its networks. One call at a time.
 */
import type { TaskId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Kernel } from "../kernel/kernel.js";
import type { Repairs } from "../kernel/nft-table-reconciler.js";
import { linksOf } from "./core/task-routes.js";
import { type ComputedTables, vipTablesOfTasks } from "./core/task-tables.js";
import { TaskNamespace } from "./task-namespace.js";

export class VipReconciler {
  readonly #kernel: Kernel;
  readonly #tasks = new Map<TaskId, TaskNamespace>();
  /** The tables that were applied last. */
  #tables: ComputedTables = { byTask: new Map(), byNetworks: new Map() };
  /** The namespace could not be programmed: its task has ended, or the next pass retries. */
  readonly #onFailure: (taskId: TaskId, cause: unknown) => void;

  constructor(kernel: Kernel, onFailure: (taskId: TaskId, cause: unknown) => void) {
    this.#kernel = kernel;
    this.#onFailure = onFailure;
  }

  /** @param pid of the task's first process, whose namespace is the task's */
  addTask(taskId: TaskId, pid: number): "known" | "new" {
    if (this.#tasks.get(taskId)?.pid === pid) return "known";
    this.removeTask(taskId);
    this.#tasks.set(taskId, new TaskNamespace(pid));
    return "new";
  }

  removeTask(taskId: TaskId): void {
    this.#tasks.get(taskId)?.close();
    this.#tasks.delete(taskId);
  }

  /** Closes the sockets until the next change, which reads the namespaces again. */
  closeIdle(): void {
    for (const [taskId, task] of this.#tasks) {
      task.close();
      this.#tasks.set(taskId, new TaskNamespace(task.pid));
    }
  }

  pids(): ReadonlyMap<TaskId, number> {
    return new Map([...this.#tasks].map(([taskId, { pid }]) => [taskId, pid]));
  }

  /** @returns the tasks whose namespaces are up to date */
  async apply(node: NodeNetworks): Promise<ReadonlySet<TaskId>> {
    this.#tables = vipTablesOfTasks(node, this.#tasks.keys(), this.#tables.byNetworks);
    const { byTask } = this.#tables;
    const upToDate = new Set<TaskId>();
    await this.#each(async (taskId, task) => {
      await task.apply(linksOf(node, taskId), byTask.get(taskId) ?? []);
      // A restarted task has another namespace.
      if (this.#tasks.get(taskId) === task) upToDate.add(taskId);
    });
    return upToDate;
  }

  /**
   * The part that may follow after the pass is reported as applied: deletes flows to removed
   * backends.
   */
  applyDeferred(): Promise<void> {
    return this.#each((_taskId, task) => task.dropStaleFlows(this.#kernel));
  }

  /** The tasks in whose namespaces another program has changed rules. */
  async changedTasks(): Promise<readonly TaskId[]> {
    const found: TaskId[] = [];
    await this.#each(async (taskId, task) => {
      if (await task.mayHaveDrifted()) found.push(taskId);
    });
    return found;
  }

  /** Reads the task's namespace, and restores what was applied last. */
  async repair(node: NodeNetworks, taskId: TaskId): Promise<Repairs> {
    const task = this.#tasks.get(taskId);
    const tables = this.#tables.byTask.get(taskId);
    if (task === undefined || tables === undefined) return [];
    return await task.repair(linksOf(node, taskId), tables).catch((cause: unknown) => {
      this.#onFailure(taskId, cause);
      return [];
    });
  }

  /** The sockets and the runner of programs limit what happens at once. */
  async #each(act: (taskId: TaskId, task: TaskNamespace) => Promise<void>): Promise<void> {
    await Promise.all(
      [...this.#tasks].map(([taskId, task]) =>
        act(taskId, task).catch((cause: unknown) => this.#onFailure(taskId, cause)),
      ),
    );
  }
}
