/** The cluster as the overview has described it so far. */
import type { ClientRole } from "../../shared/docker-api/client-certificate.js";
import type {
  NodeSummary,
  OverviewUpdate,
  ServiceSummary,
  TaskSummary,
} from "../../shared/docker-api/overview.js";
import type { RaftReport } from "../../shared/docker-api/raft-report.js";
import { includesRole } from "../../shared/model/client-certificate.js";

export const NATURAL_ORDER = new Intl.Collator("en", { numeric: true });

export interface ClusterProps {
  readonly cluster: Cluster;
}

interface Named {
  readonly ID: string;
  readonly Name: string;
}

export function byName(a: Named, b: Named): number {
  return NATURAL_ORDER.compare(a.Name, b.Name);
}

/** Objects by id. Their list stays the same array until one changes, so that views can skip it. */
class Collection<T extends Named> {
  readonly #objects = new Map<string, T>();
  #sorted: readonly T[] | undefined;

  get sorted(): readonly T[] {
    this.#sorted ??= [...this.#objects.values()].sort(byName);
    return this.#sorted;
  }

  get(id: string): T | undefined {
    return this.#objects.get(id);
  }

  find(idOrName: string): T | undefined {
    return this.get(idOrName) ?? this.sorted.find(({ Name }) => Name === idOrName);
  }

  set(object: T): void {
    this.#objects.set(object.ID, object);
    this.#sorted = undefined;
  }

  delete(id: string): void {
    if (this.#objects.delete(id)) this.#sorted = undefined;
  }
}

export class Cluster {
  readonly nodes = new Collection<NodeSummary>();
  readonly services = new Collection<ServiceSummary>();
  readonly tasks = new Map<string, TaskSummary>();
  raft: RaftReport | undefined;
  /** All tasks have arrived. */
  isComplete = false;
  #role: ClientRole = "viewer";
  /** The tasks, by the ids of nodes and services. */
  readonly #tasksOf = new Map<string, Collection<TaskSummary>>();

  /** The id of the leader's node. */
  get leader(): string | undefined {
    return this.raft?.members.find(({ role }) => role === "leader")?.nodeId;
  }

  permits(needed: ClientRole): boolean {
    return includesRole(this.#role, needed);
  }

  /**
   * @param id is the id of a node or of a service. An empty id selects the tasks that have no node.
   */
  tasksOf(id: string): readonly TaskSummary[] {
    return this.#group(id).sorted;
  }

  apply({ More, Nodes, Raft, Removed, Role, Services, Tasks }: OverviewUpdate): void {
    this.#role = Role as ClientRole;
    this.raft = Raft;
    this.isComplete ||= !More;
    for (const node of Nodes) this.nodes.set(node);
    for (const service of Services) this.services.set(service);
    for (const task of Tasks) {
      this.#removeTask(task.ID);
      this.tasks.set(task.ID, task);
      for (const id of [task.NodeID, task.ServiceID]) this.#group(id).set(task);
    }
    for (const id of Removed) {
      this.#removeTask(id);
      for (const objects of [this.nodes, this.services, this.#tasksOf]) objects.delete(id);
    }
  }

  #removeTask(id: string): void {
    const task = this.tasks.get(id);
    if (task === undefined) return;
    this.tasks.delete(id);
    for (const owner of [task.NodeID, task.ServiceID]) this.#tasksOf.get(owner)?.delete(id);
  }

  #group(id: string): Collection<TaskSummary> {
    const group = this.#tasksOf.get(id) ?? new Collection();
    this.#tasksOf.set(id, group);
    return group;
  }
}
