/**
 * The loops that turn services into placed tasks, for one term: orchestrator, allocator and
 * scheduler.
 *
 * Usually each waits for the commit of the one before it. For the tasks of lost nodes they run back
 * to back on the speculative head, so that their commands share one round through the log. The
 * loops repeat whatever fails or is left out here.
 */
import type { NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import { shouldRun } from "../../shared/model/task-state.js";
import { Allocator, type AllocatorOptions } from "../allocation/allocator.js";
import type { LeaderLoop } from "../leader/loops/loop.js";
import { Scheduler } from "../scheduling/scheduler.js";
import type { TrafficTable } from "./canaries/traffic-table.js";
import { Orchestrator, type OrchestratorOptions } from "./orchestrator/orchestrator.js";

/** These limits bound the time in which the event loop is blocked, and the size of the commands. */
const NODES_MAX = 32;
const SERVICES_MAX = 64;
const TASKS_MAX = 400;
/** A plan reads all tasks of its service. */
const PLANNED_TASKS_MAX = 10_000;

export type TaskLoopsOptions = AllocatorOptions & OrchestratorOptions;

export class TaskLoops {
  readonly all: readonly LeaderLoop[];
  readonly orchestrator: Orchestrator;
  readonly scheduler: Scheduler;
  readonly traffic: TrafficTable;
  readonly #allocator: Allocator;
  readonly #options: TaskLoopsOptions;

  constructor(options: TaskLoopsOptions) {
    this.#options = options;
    this.orchestrator = new Orchestrator(options);
    this.#allocator = new Allocator(options);
    this.scheduler = new Scheduler(options);
    this.traffic = this.orchestrator.traffic;
    this.all = [...this.orchestrator.loops, this.#allocator, this.scheduler];
  }

  /**
   * Replaces the tasks of lost nodes, and proposes all commands before it returns.
   * @param nodeIds nodes that are down on the speculative head, which is not committed yet
   */
  replaceTasksOf(nodeIds: readonly NodeId[]): void {
    if (nodeIds.length > NODES_MAX) return;
    const lost = nodeIds.flatMap((id) => this.#options.store.committed.tasksOfNode(id));
    const serviceIds = new Set(
      lost.filter(({ desired }) => shouldRun(desired)).map(({ serviceId }) => serviceId),
    );
    const created: TaskId[] = [];
    let planned = 0;
    for (const id of [...serviceIds].slice(0, SERVICES_MAX)) {
      if (created.length >= TASKS_MAX || planned >= PLANNED_TASKS_MAX) break;
      planned += this.#options.store.committed.countTasksOfService(id).desired;
      created.push(...this.#createTasks(id));
    }
    const taskIds = created.slice(0, TASKS_MAX);
    if (taskIds.length === 0) return;
    this.#logFailure(this.#allocator.allocate(taskIds.map((id) => ({ kind: "task", id }))));
    const { placements, written } = this.scheduler.placeReplacements(taskIds, nodeIds);
    this.#logFailure(written);
    const chosen = new Set(placements.map(({ nodeId }) => nodeId));
    this.#logFailure(this.#allocator.allocate([...chosen].map((id) => ({ kind: "node", id }))));
  }

  #createTasks(serviceId: ServiceId): readonly TaskId[] {
    const { store } = this.#options;
    const created: TaskId[] = [];
    const written = store.update((tx) => {
      this.orchestrator.reconcileWithin(tx, serviceId);
      // The allocator and the scheduler know committed revisions and networks only.
      if (tx.view.service(serviceId)?.version !== store.committed.service(serviceId)?.version)
        return;
      for (const { type, before, after } of tx.changes)
        if (type === "task" && before === undefined && after !== undefined) created.push(after.id);
    });
    this.#logFailure(written);
    return created;
  }

  #logFailure(written: Promise<unknown>): void {
    written.catch((error: unknown) => {
      this.#options.logger.warn({ error }, "cannot replace the tasks of a lost node; retrying");
    });
  }
}
