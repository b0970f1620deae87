/**
 * Drains the endpoints of tasks before they are stopped. The order to stop is held back until all
 * nodes that route connections to the task have removed it, or until a timeout. Otherwise
 * connections made in between would be refused.
 */
import type { NodeId, TaskId } from "../../../../shared/model/ids.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { hasEndpoints, isServing } from "./service-endpoints.js";

/** A node that does not respond delays the stop by no more than this. */
export const DRAIN_TIMEOUT_MS = 1_000;

interface Group {
  /**
   * A node that has applied the network state of this or a later sequence number no longer routes
   * to the tasks.
   */
  readonly sequence: number;
  readonly taskIds: readonly TaskId[];
  readonly awaitedNodes: Set<NodeId>;
  readonly dueMs: number;
}

/** The task whose endpoints must be drained because of this event, if any. */
export function taskToDrain(event: StoreEvent): TaskId | undefined {
  if (event.type !== "task") return undefined;
  const { before, after } = event;
  if (before === undefined || after === undefined) return undefined;
  const isToStop = !shouldRun(after.desired) && !isTerminal(after.status.state);
  return hasEndpoints(before) && isServing(before) && isToStop ? after.id : undefined;
}

/** Methods that return tasks return those that can be stopped now. */
export class EndpointDrains {
  /** Tasks whose removal has not been sent to the nodes yet. */
  readonly #started = new Set<TaskId>();
  readonly #draining = new Set<TaskId>();
  /** There is at most one group per network update within the timeout. */
  readonly #groups = new Set<Group>();

  get isIdle(): boolean {
    return this.#draining.size === 0;
  }

  start(taskId: TaskId): void {
    this.#started.add(taskId);
    this.#draining.add(taskId);
  }

  /** The task no longer exists: there is nothing to hold back. */
  taskRemoved(taskId: TaskId): void {
    this.#started.delete(taskId);
    this.#draining.delete(taskId);
  }

  isDraining(taskId: TaskId): boolean {
    return this.#draining.has(taskId);
  }

  /** The network state without the started tasks is being sent to these nodes. */
  published(sequence: number, nodeIds: Iterable<NodeId>, nowMs: number): readonly TaskId[] {
    const taskIds = [...this.#started];
    this.#started.clear();
    if (taskIds.length === 0) return [];
    const dueMs = nowMs + DRAIN_TIMEOUT_MS;
    this.#groups.add({ sequence, taskIds, awaitedNodes: new Set(nodeIds), dueMs });
    return this.#release(({ awaitedNodes }) => awaitedNodes.size === 0);
  }

  /** The node has applied the network state of `sequence`. */
  applied(nodeId: NodeId, sequence: number): readonly TaskId[] {
    for (const group of this.#groups)
      if (group.sequence <= sequence) group.awaitedNodes.delete(nodeId);
    return this.#release(({ awaitedNodes }) => awaitedNodes.size === 0);
  }

  /** The node disconnected: it is not waited for. */
  nodeDisconnected(nodeId: NodeId): readonly TaskId[] {
    for (const { awaitedNodes } of this.#groups) awaitedNodes.delete(nodeId);
    return this.#release(({ awaitedNodes }) => awaitedNodes.size === 0);
  }

  /** @returns the tasks whose timeout has passed, and the nodes that did not respond */
  timedOut(nowMs: number): {
    readonly taskIds: readonly TaskId[];
    readonly late: readonly NodeId[];
  } {
    const isDue = ({ dueMs }: Group): boolean => dueMs <= nowMs;
    const late = [...this.#groups].filter(isDue).flatMap(({ awaitedNodes }) => [...awaitedNodes]);
    return { taskIds: this.#release(isDue), late: [...new Set(late)] };
  }

  #release(isDone: (group: Group) => boolean): readonly TaskId[] {
    const done = [...this.#groups].filter(isDone);
    for (const group of done) this.#groups.delete(group);
    return done.flatMap(({ taskIds }) => taskIds).filter((id) => this.#draining.delete(id));
  }
}
