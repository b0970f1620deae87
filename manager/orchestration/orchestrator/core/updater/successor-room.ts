/**
 * The room that the successors of one revision will have once the stops that are under way have ended.
 * The scheduler's refusal of a successor only says that it has none now.
 */
import type { ServiceId, TaskId } from "../../../../../shared/model/ids.js";
import { isDown, type Node } from "../../../../../shared/model/node.js";
import { holdsResources } from "../../../../../shared/model/resources.js";
import { isPlaced, type Task } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { FilterFailure } from "../../../../scheduling/core/filter-failure.js";
import type { StoreView } from "../../../../store/core/view.js";
import { Destinations } from "../destinations.js";
import { slotKey, slotOf, tasksOfSlot } from "../slot.js";

/** A task that serves, and the task that an update has created to replace it. */
export interface Succession {
  readonly old: Task;
  readonly next: Task;
}

export class SuccessorRoom {
  readonly #view: StoreView;
  readonly #serviceId: ServiceId;
  readonly #revision: number;
  readonly #free: Destinations;

  constructor(view: StoreView, serviceId: ServiceId, revision: number) {
    this.#view = view;
    this.#serviceId = serviceId;
    this.#revision = revision;
    this.#free = this.#destinations(undefined);
  }

  /** Whether a node has room for the successor while the old task runs. */
  fitsBeside({ next }: Succession): boolean {
    return this.candidates(next).some((node) => this.#free.failures(node, next).length === 0);
  }

  /** Whether the successor fits on the old task's node once that task has stopped. */
  fitsInstead(succession: Succession): boolean {
    const node = this.candidates(succession.next).find(({ id }) => id === succession.old.nodeId);
    return node !== undefined && this.failures(node, succession).length === 0;
  }

  /** Whether a node that has yet to connect, as after an election, would take the successor. */
  awaitsNode(succession: Succession): boolean {
    const destinations = this.#destinations(succession.old.id);
    return this.candidates(succession.next)
      .filter((node) => node.status.state !== "ready" && !isDown(node))
      .map((node): Node => ({ ...node, status: { ...node.status, state: "ready" } }))
      .some((node) => destinations.failures(node, succession.next).length === 0);
  }

  /** Why the node rejects the successor even without the old task. */
  failures(node: Node, { next, old }: Succession): readonly FilterFailure[] {
    const destinations = node.id === old.nodeId ? this.#destinations(old.id) : this.#free;
    return destinations.failures(node, next);
  }

  /** The node to which the task is bound, or else all nodes. */
  candidates({ nodeId }: Task): readonly Node[] {
    if (nodeId === undefined) return this.#view.nodes();
    const node = this.#view.node(nodeId);
    return node === undefined ? [] : [node];
  }

  #destinations(without: TaskId | undefined): Destinations {
    const isGone = (task: Task): boolean =>
      task.id === without || !isPlaced(task) || !shouldRun(task.desired) || this.#isReplaced(task);
    return new Destinations(this.#view, this.#serviceId, this.#revision, isGone);
  }

  /** The task's successor has a node, and has not failed before. */
  #isReplaced(task: Task): boolean {
    const key = slotKey(task);
    const newest = slotOf(key, tasksOfSlot(this.#view, task.serviceId, key)).active.at(-1);
    if (newest === undefined || newest.id === task.id || task.run !== undefined) return false;
    return holdsResources(newest) && newest.restartsAtMs === undefined;
  }
}
