/**
 * Tasks of a service with the same template apart from placement, across revisions. Usually a
 * service has one kind. During an update it has two, and the tasks that are about to be replaced
 * must not influence the placement of the new ones: otherwise the new tasks would fill the gaps
 * that the old ones left.
 */
import type { ServiceId } from "../../../shared/model/ids.js";
import { hashWithoutPlacement, type Revision } from "../../../shared/model/revision.js";
import type { NodeLoad } from "./node-load.js";

export class TaskKind {
  readonly serviceId: ServiceId;
  readonly #revision: Revision;
  /** Computed when a second revision is in use, which is rare. */
  #hash: string | undefined;
  /** Active tasks per node; undefined while all tasks of the service are of this kind. */
  #tasks: WeakMap<NodeLoad, number> | undefined;

  /**
   * @param position `only` if the service has no other kind; `one-of-several`: there are others, and this one
   * has no tasks yet
   */
  constructor(revision: Revision, position: "only" | "one-of-several") {
    this.serviceId = revision.serviceId;
    this.#revision = revision;
    if (position === "one-of-several") this.#tasks = new WeakMap();
  }

  get isOnly(): boolean {
    return this.#tasks === undefined;
  }

  includes(revision: Revision): boolean {
    if (revision.hash === this.#revision.hash) return true;
    this.#hash ??= hashWithoutPlacement(this.#revision);
    return this.#hash === hashWithoutPlacement(revision);
  }

  /**
   * Starts separate counts because the service gets a second kind.
   * @param holders nodes with active tasks of the service
   */
  countSeparately(holders: Iterable<NodeLoad>): void {
    if (this.#tasks !== undefined) return;
    this.#tasks = new WeakMap();
    for (const load of holders) this.#tasks.set(load, load.tasksOf(this.serviceId));
  }

  tasksOn(load: NodeLoad): number {
    return this.#tasks === undefined ? load.tasksOf(this.serviceId) : (this.#tasks.get(load) ?? 0);
  }

  /** Counts an active task of this kind on the node: added (1) or removed (-1). */
  count(load: NodeLoad, change: 1 | -1): void {
    this.#tasks?.set(load, (this.#tasks.get(load) ?? 0) + change);
  }
}
