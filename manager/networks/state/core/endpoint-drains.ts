/**
 * Drains the endpoints of tasks before they are stopped. The order to stop is held back until all
 * nodes that route connections to the task have removed it and no router has a request under way to
 * it, or until a timeout. Otherwise connections made in between would be refused, and requests
 * lost.
 */
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { isDown } from "../../../../shared/model/node.js";
import { requestsLimitMs } from "../../../../shared/model/request-drain.js";
import { isRouted } from "../../../../shared/model/route.js";
import { ROUTER_SERVICE } from "../../../../shared/model/router.js";
import type { Task } from "../../../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../../../shared/model/task-state.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { hasEndpoints, isServing } from "./service-endpoints.js";

/** A node that does not respond delays the stop of a task without routes by no more than this. */
export const DRAIN_TIMEOUT_MS = 1_000;

/**
 * The last task of a service waits only briefly: its wait prolongs an outage, and routers hold new
 * requests for only 5 s.
 */
const LAST_TASK_TIMEOUT_MS = 2_000;

interface Group {
  /**
   * A node that has applied the network state of this or a later sequence number no longer routes
   * to the tasks.
   */
  readonly sequence: number;
  readonly taskIds: Set<TaskId>;
  readonly awaitedNodes: Set<NodeId>;
  readonly dueMs: number;
}

/** The task whose endpoints must be drained because of this event, if any. */
export function taskToDrain(event: StoreEvent): TaskId | undefined {
  if (event.type !== "task") return undefined;
  const { before, after } = event;
  if (before === undefined || after === undefined) return undefined;
  const isToStop = !shouldRun(after.desired) && !isTerminal(after.status.state);
  // A task that is no longer ready may still have requests under way.
  const ran = before.status.state === "running" && shouldRun(before.desired);
  return hasEndpoints(before) && ran && isToStop ? after.id : undefined;
}

/** @returns how long the order to stop a task is held back at most */
export function drainTimeouts(view: StoreView): (taskId: TaskId) => number {
  const isServed = new Map<ServiceId, boolean>();
  return (taskId) => {
    const task = view.task(taskId);
    if (task === undefined || !hasRoutes(view, task)) return DRAIN_TIMEOUT_MS;
    const { revision, serviceId } = task;
    const hasOther = isServed.get(serviceId) ?? view.tasksOfService(serviceId).some(isServing);
    isServed.set(serviceId, hasOther);
    const limitMs = requestsLimitMs(view.revision(serviceId, revision)?.template);
    return Math.max(DRAIN_TIMEOUT_MS, hasOther ? limitMs : Math.min(limitMs, LAST_TASK_TIMEOUT_MS));
  };
}

export function hasRoutes(view: StoreView, { serviceId }: Task): boolean {
  return isRouted(view.service(serviceId)?.frame);
}

/** The routed tasks whose stop a former leader may have held back, and the nodes with a router. */
export function unfinishedDrains(view: StoreView): {
  readonly taskIds: readonly TaskId[];
  readonly routers: readonly NodeId[];
} {
  const running = ({ id }: { readonly id: ServiceId }): Task[] =>
    view
      .tasksOfService(id)
      .filter(
        ({ nodeId, status }) => status.state === "running" && nodeId && !isDown(view.node(nodeId)),
      );
  const router = view.serviceByName(ROUTER_SERVICE);
  if (router === undefined) return { taskIds: [], routers: [] };
  const routed = view.services().filter(({ frame }) => isRouted(frame));
  return {
    taskIds: routed
      .flatMap(running)
      .filter(({ desired }) => !shouldRun(desired))
      .map(({ id }) => id),
    routers: running(router)
      .map(({ nodeId }) => nodeId)
      .filter((nodeId) => nodeId !== undefined),
  };
}

/** Tracks the drains. Where a method returns tasks, they are the tasks that can be stopped now. */
export class EndpointDrains {
  /** Tasks whose removal has not been sent to the nodes yet. */
  readonly #started = new Set<TaskId>();
  readonly #draining = new Set<TaskId>();
  /** There is at most one group for each network update and timeout. */
  readonly #groups = new Set<Group>();
  /** The tasks to which the router of each node still has requests under way. */
  readonly #busy = new Map<NodeId, readonly TaskId[]>();

  get isIdle(): boolean {
    return this.#draining.size === 0;
  }

  /** When the next timeout passes. */
  get dueMs(): number {
    return Math.min(...[...this.#groups].map(({ dueMs }) => dueMs));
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
  published(
    sequence: number,
    nodeIds: readonly NodeId[],
    dueMsOf: (taskId: TaskId) => number,
  ): readonly TaskId[] {
    const groups = new Map<number, Group>();
    for (const taskId of this.#started) {
      const dueMs = dueMsOf(taskId);
      const group = groups.get(dueMs) ?? {
        sequence,
        taskIds: new Set(),
        awaitedNodes: new Set(nodeIds),
        dueMs,
      };
      group.taskIds.add(taskId);
      groups.set(dueMs, group);
      this.#groups.add(group);
    }
    this.#started.clear();
    return this.#releaseDrained();
  }

  /** The node has applied the network state of `sequence`. */
  applied(nodeId: NodeId, sequence: number, busy: readonly TaskId[] = []): readonly TaskId[] {
    for (const group of this.#groups)
      if (group.sequence <= sequence) group.awaitedNodes.delete(nodeId);
    if (busy.length > 0) this.#busy.set(nodeId, busy);
    else this.#busy.delete(nodeId);
    return this.#releaseDrained();
  }

  /** The node disconnected: it is not waited for. */
  nodeDisconnected(nodeId: NodeId): readonly TaskId[] {
    return this.applied(nodeId, Infinity);
  }

  /** @returns the tasks whose timeout has passed, and the nodes that did not respond */
  timedOut(nowMs: number): {
    readonly taskIds: readonly TaskId[];
    readonly late: readonly NodeId[];
  } {
    const due = [...this.#groups].filter(({ dueMs }) => dueMs <= nowMs);
    const late = due.flatMap(({ awaitedNodes }) => [...awaitedNodes]);
    return { taskIds: this.#release(due, new Set()), late: [...new Set(late)] };
  }

  #releaseDrained(): readonly TaskId[] {
    const applied = [...this.#groups].filter(({ awaitedNodes }) => awaitedNodes.size === 0);
    return applied.length === 0
      ? []
      : this.#release(applied, new Set([...this.#busy.values()].flat()));
  }

  #release(groups: readonly Group[], except: ReadonlySet<TaskId>): readonly TaskId[] {
    return groups.flatMap((group) => {
      const done = [...group.taskIds].filter((id) => !except.has(id));
      for (const id of done) group.taskIds.delete(id);
      if (group.taskIds.size === 0) this.#groups.delete(group);
      return done.filter((id) => this.#draining.delete(id));
    });
  }
}
