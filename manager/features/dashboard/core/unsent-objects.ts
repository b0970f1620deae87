/**
 * The objects whose current state one client of the overview lacks. Only ids are kept, so a slow
 * client gets fewer updates instead of a longer queue.
 */
import type { OverviewUpdate } from "../../../../shared/docker-api/overview.js";
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { hasPrimaryCheck } from "../../../../shared/model/primary.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { summarizeNode, summarizeService, summarizeTask } from "./summaries.js";

/** A few milliseconds of work for the manager, and less than a frame for a browser. */
const TASKS_PER_UPDATE = 500;

export class UnsentObjects {
  readonly #nodes: Set<NodeId>;
  readonly #services: Set<ServiceId>;
  readonly #tasks: Set<TaskId>;

  constructor(view: StoreView) {
    this.#nodes = new Set(view.nodes().map(({ id }) => id));
    this.#services = new Set(view.services().map(({ id }) => id));
    // Node by node, so that a client draws each of them once.
    const placed = view.nodes().flatMap(({ id }) => view.tasksOfNode(id));
    this.#tasks = new Set([...placed, ...view.tasks()].map(({ id }) => id));
  }

  get isEmpty(): boolean {
    return this.#nodes.size + this.#services.size + this.#tasks.size === 0;
  }

  observe(event: StoreEvent): void {
    if (event.type === "node") addChanged(this.#nodes, event, ({ id }) => id);
    if (event.type === "service") addChanged(this.#services, event, ({ id }) => id);
    if (event.type !== "task") return;
    addChanged(this.#tasks, event, ({ id }) => id);
    addChanged(this.#services, event, ({ serviceId }) => serviceId);
  }

  take(view: StoreView): Omit<OverviewUpdate, "Raft" | "Role"> {
    // Tasks count as running only while their node is not down.
    for (const id of this.#nodes)
      for (const { serviceId } of view.tasksOfNode(id)) this.#services.add(serviceId);
    const nodes = takeFrom(this.#nodes, (id) => view.node(id));
    const services = takeFrom(this.#services, (id) => view.service(id));
    // The role of a task also depends on the other tasks and on their nodes.
    for (const { id, revision } of services.found)
      if (hasPrimaryCheck(view.revision(id, revision)?.template))
        for (const task of view.tasksOfService(id)) this.#tasks.add(task.id);
    const tasks = takeFrom(this.#tasks, (id) => view.task(id), TASKS_PER_UPDATE);
    return {
      Nodes: nodes.found.map(summarizeNode),
      Services: services.found.map((service) => summarizeService(view, service)),
      Tasks: tasks.found.map((task) => summarizeTask(view, task)),
      Removed: [...nodes.removed, ...services.removed, ...tasks.removed],
      More: !this.isEmpty,
    };
  }
}

function addChanged<Id, T>(
  ids: Set<Id>,
  { before, after = before }: { readonly before?: T; readonly after?: T },
  idOf: (object: T) => Id,
): void {
  if (after !== undefined) ids.add(idOf(after));
}

function takeFrom<Id, T>(
  ids: Set<Id>,
  find: (id: Id) => T | undefined,
  limit = Infinity,
): { readonly found: readonly T[]; readonly removed: readonly Id[] } {
  const found: T[] = [];
  const removed: Id[] = [];
  for (const id of ids) {
    if (found.length + removed.length >= limit) break;
    ids.delete(id);
    const object = find(id);
    if (object === undefined) removed.push(id);
    else found.push(object);
  }
  return { found, removed };
}
