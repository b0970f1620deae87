/**
 * Publishes the network state to the agents during one term: follows the store, determines the
 * affected nodes, and holds back orders to stop until the endpoints of the tasks are drained.
 * Changes in quick succession are combined.
 */
import type { Steps } from "../../../shared/core/steps.js";
import { assert } from "../../../shared/errors/assert.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { isDown } from "../../../shared/model/node.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { runInTurns } from "../../leader/loops/run-in-turns.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreReader, StoreWatcher, Watch } from "../../store/store-access.js";
import {
  drainTimeouts,
  EndpointDrains,
  hasRoutes,
  taskToDrain,
  unfinishedDrains,
} from "./core/endpoint-drains.js";
import { NodeNetworksIndex } from "./core/node-networks.js";
import { removesEndpoints } from "./core/service-endpoints.js";

/** Combines the commands of one decision. */
const BATCH_DELAY_MS = 3;
/**
 * The store changes during each round of catching up. What is left after this many rounds is done
 * at once, so that the catching up ends.
 */
const CATCH_UP_ROUNDS = 3;
/**
 * Sessions are served in groups, because the first session after each pause also pays for the
 * changes during the pause.
 */
const SESSIONS_PER_STEP = 16;

/** `removals`: an endpoint must get no more connections, which is more urgent than any addition. */
export type NetworkChange = "additions" | "removals";

/** A node's session, as far as it concerns the networks. */
export interface NetworkStateRecipient {
  /** The node's network state has changed: send it. */
  networksChanged(kind: NetworkChange): void;
  /** The task can be stopped now: send its desired state. */
  taskChanged(taskId: TaskId): void;
}

export interface NetworkStatePublisherOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The current session of each node; kept up to date by the dispatcher. */
  readonly sessions: ReadonlyMap<NodeId, NetworkStateRecipient>;
}

export class NetworkStatePublisher {
  readonly #options: NetworkStatePublisherOptions;
  readonly #index: NodeNetworksIndex;
  readonly #drains = new EndpointDrains();
  readonly #watch: Watch;
  #update: "idle" | "scheduled" = "idle";
  /** The kind of the changes that are not published yet. */
  #change: NetworkChange = "additions";
  #timeout: Timer | undefined;
  readonly #term = new AbortController();
  /** The callbacks of `whenCurrent`. The list exists only while the index catches up. */
  #waiting: (() => void)[] | undefined;

  /** Must be created before the dispatcher watches the store, which asks `isDraining`. */
  constructor(options: NetworkStatePublisherOptions) {
    const { store } = options;
    this.#options = options;
    this.#index = new NodeNetworksIndex(store.committed);
    this.#watch = store.watch(({ events }) => {
      for (const event of events) this.#observe(event);
    });
    this.whenCurrent(() => {
      this.#publishIfDirty();
      const { routers, taskIds } = unfinishedDrains(store.committed);
      for (const taskId of taskIds) this.#drains.start(taskId);
      this.#awaitNodes(routers);
    });
  }

  close(): void {
    this.#term.abort();
    this.#timeout?.cancel();
    this.#watch.close();
  }

  /** Calls back as soon as `of` takes little time, which is usually at once. */
  whenCurrent(then: () => void): void {
    if (this.#waiting !== undefined) this.#waiting.push(then);
    else if (this.#index.isFarBehind) {
      const { signal } = this.#term;
      runInTurns(this.#catchUp([then]), this.#options.clock, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
    } else then();
  }

  /** The node's current network state; the same object as long as it has not changed. */
  of(nodeId: NodeId): NodeNetworks | undefined {
    assert(
      this.#waiting === undefined,
      "the state of the networks is not read while it catches up",
    );
    this.#publishIfDirty();
    return this.#index.of(nodeId);
  }

  /** Whether the order to stop the task must not be sent yet; it follows later. */
  isDraining(taskId: TaskId): boolean {
    return this.#drains.isDraining(taskId);
  }

  /** The tasks of the node whose order to stop waits for routers. */
  drainingOn(nodeId: NodeId): readonly TaskId[] {
    if (this.#drains.isIdle) return [];
    const view = this.#options.store.committed;
    return view
      .tasksOfNode(nodeId)
      .filter((task) => this.isDraining(task.id) && hasRoutes(view, task))
      .map(({ id }) => id);
  }

  /**
   * The node has applied the network state of `sequence`; its router still has requests to `busy`.
   */
  applied(nodeId: NodeId, sequence: number, busy?: readonly TaskId[]): void {
    this.#releaseStops(this.#drains.applied(nodeId, sequence, busy));
  }

  nodeDisconnected(nodeId: NodeId): void {
    this.#releaseStops(this.#drains.nodeDisconnected(nodeId));
  }

  #observe(event: StoreEvent): void {
    this.#index.observe(event, this.#options.store.committed);
    const draining = taskToDrain(event);
    if (draining !== undefined) this.#drains.start(draining);
    if (event.type === "task" && event.before !== undefined && event.after === undefined)
      this.#drains.taskRemoved(event.before.id);
    if (event.type === "node" && event.after !== undefined && isDown(event.after))
      this.nodeDisconnected(event.after.id);
    if (draining !== undefined || removesEndpoints(event)) this.#change = "removals";
    if (this.#update === "scheduled" || !this.#index.isDirty) return;
    this.#update = "scheduled";
    this.#options.clock.after(BATCH_DELAY_MS, () => {
      this.#update = "idle";
      if (!this.#term.signal.aborted) this.whenCurrent(() => this.#publishIfDirty());
    });
  }

  *#catchUp(waiting: (() => void)[]): Steps<void> {
    this.#waiting = waiting;
    for (let round = 0; round < CATCH_UP_ROUNDS && this.#index.isFarBehind; round++)
      yield* this.#index.catchUp(this.#options.store.committed);
    this.#waiting = undefined;
    this.#publish();
    while (waiting.length > 0) {
      for (const then of waiting.splice(0, SESSIONS_PER_STEP)) this.whenCurrent(then);
      yield;
    }
  }

  #publishIfDirty(): void {
    if (this.#index.isDirty) this.#publish();
  }

  #publish(): void {
    const { sessions, store } = this.#options;
    const changed = this.#index.update(store.committed);
    const recipients = [...changed].filter((nodeId) => sessions.has(nodeId));
    for (const nodeId of recipients) sessions.get(nodeId)?.networksChanged(this.#change);
    this.#change = "additions";
    this.#awaitNodes(recipients);
  }

  #awaitNodes(nodeIds: readonly NodeId[]): void {
    const { clock, store } = this.#options;
    const nowMs = clock.nowMs();
    const timeoutMsOf = drainTimeouts(store.committed);
    const { sequence } = store.committed;
    this.#releaseStops(this.#drains.published(sequence, nodeIds, (id) => nowMs + timeoutMsOf(id)));
    this.#scheduleTimeout();
  }

  #scheduleTimeout(): void {
    const { clock } = this.#options;
    const { dueMs } = this.#drains;
    this.#timeout?.cancel();
    if (this.#term.signal.aborted || dueMs === Infinity) return;
    this.#timeout = clock.after(Math.max(0, dueMs - clock.nowMs()), () => {
      this.#releaseOverdue(dueMs);
      this.#scheduleTimeout();
    });
  }

  #releaseOverdue(dueMs: number): void {
    const { logger } = this.#options;
    const { taskIds, late } = this.#drains.timedOut(dueMs);
    const tasks = taskIds.length;
    if (tasks === 0) return;
    if (late.length === 0)
      logger.info({ tasks }, "stopping tasks that still have requests under way");
    else
      logger.warn(
        { tasks, nodes: late },
        "stopping tasks that some nodes may still route connections to",
      );
    this.#releaseStops(taskIds);
  }

  #releaseStops(taskIds: readonly TaskId[]): void {
    const { sessions, store } = this.#options;
    for (const taskId of taskIds) {
      const nodeId = store.committed.task(taskId)?.nodeId;
      if (nodeId !== undefined) sessions.get(nodeId)?.taskChanged(taskId);
    }
  }
}
