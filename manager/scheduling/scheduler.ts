/**
 * The scheduler: assigns every pending task to a node, or records on the task why no node is
 * suitable.
 *
 * It owns one transition in the store, pending → assigned, and the reason while pending. Committed
 * changes update its in-memory state (`core/cluster-state.ts`), on which it decides; a placement
 * that the store's head no longer allows is dropped for that task alone. Runs on the leader and
 * starts with a fresh state each term.
 */
import type { Steps } from "../../shared/core/steps.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { KeyedLoop, LoopContext } from "../leader/loops/loop.js";
import { WorkQueue } from "../leader/loops/work-queue.js";
import type { StoreEvent } from "../store/core/change.js";
import type { StoreAccess, Transaction } from "../store/store-access.js";
import { ClusterState, type Decisions } from "./core/cluster-state.js";
import { countWaiting, type WaitingReason } from "./core/count-waiting.js";
import { isWaiting } from "./core/event-effects.js";
import { observeCommand, observeInSteps } from "./core/observe.js";
import { placeReplacements } from "./core/place-replacements.js";
import { assignmentOf, type Placement } from "./core/place-tasks.js";
import type { Refusal } from "./core/refusals.js";

/** Large enough for efficient log writes, small enough not to block the event loop. */
const PLACEMENTS_PER_PASS = 4_000;
/** Changes per command: 500 assignments are about 40 kB in the log. */
const CHANGES_PER_COMMAND = 500;

/** The state while the scheduler does not run. It stays empty. */
const NOT_RUNNING = new ClusterState();

/** A single queue key: each pass covers all waiting tasks. */
type Key = "waiting tasks";

export class Scheduler implements KeyedLoop<Key> {
  readonly name = "scheduler";
  readonly queue: WorkQueue<Key>;
  readonly #store: StoreAccess;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #state = NOT_RUNNING;

  constructor(options: LoopContext) {
    this.#store = options.store;
    this.#clock = options.clock;
    this.#logger = options.logger.child({ part: "scheduler" });
    this.queue = new WorkQueue(options.clock);
  }

  /** Tasks that wait for a node, by reason. */
  get waiting(): ReadonlyMap<WaitingReason, number> {
    return countWaiting(this.#state.waiting);
  }

  start(): void {
    this.queue.enqueue("waiting tasks");
  }

  observe(events: readonly StoreEvent[]): void {
    if (this.#state === NOT_RUNNING) return;
    observeCommand(this.#state, events);
    this.#enqueueWork();
  }

  async pass(_key: Key, signal: AbortSignal): Promise<void> {
    if (this.#state === NOT_RUNNING) {
      for (const _ of this.#load()) await this.#clock.sleep(0, signal);
      if (!this.#state.hasWork) return;
    }
    const state = this.#state;
    const decisions = state.decide(PLACEMENTS_PER_PASS, this.#clock.wallMs());
    this.#enqueueWork();
    await this.#write(state, decisions);
    // Placements that the head rejected are pending again, and no event may follow.
    this.#enqueueWork();
  }

  stop(): void {
    this.#state = NOT_RUNNING;
  }

  /**
   * Places tasks that are not committed yet, and proposes that before it returns. Places none
   * until the first pass has read the store.
   */
  placeReplacements(
    taskIds: readonly TaskId[],
    lostNodeIds: readonly NodeId[],
  ): { readonly placements: readonly Placement[]; readonly written: Promise<unknown> } {
    const state = this.#state;
    if (state === NOT_RUNNING) return { placements: [], written: Promise.resolve() };
    let placements: readonly Placement[] = [];
    const read = this.#store.update(({ view: head, atMs }) => {
      const views = { committed: this.#store.committed, head };
      placements = placeReplacements(state, views, { taskIds, lostNodeIds }, atMs);
    });
    const assigned = this.#assign(state, placements).finally(() => this.#enqueueWork());
    return { placements, written: Promise.all([read, assigned]) };
  }

  *#load(): Steps<void> {
    const state = new ClusterState(
      { task: (id) => this.#store.committed.task(id) },
      () => this.#store.committed,
    );
    const missed: (readonly StoreEvent[])[] = [];
    const watch = this.#store.watch(({ events }) => void missed.push(events));
    try {
      yield* observeInSteps(state, this.#store.committed);
      for (const events of missed) observeCommand(state, events);
      this.#state = state;
    } finally {
      watch.close();
    }
  }

  #enqueueWork(): void {
    if (this.#state.hasWork) this.queue.enqueue("waiting tasks");
  }

  /**
   * The commands are proposed together and committed in order; a failed one releases its own
   * placements only.
   */
  async #write(state: ClusterState, { placements, refusals }: Decisions): Promise<void> {
    const writes = [
      ...inBatches(placements).map((batch) => this.#assign(state, batch)),
      ...refusals.flatMap(({ taskIds, reason }) =>
        inBatches(taskIds).map((batch) => this.#explain(state, { taskIds: batch, reason })),
      ),
    ];
    const results = await Promise.allSettled(writes);
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async #assign(state: ClusterState, batch: readonly Placement[]): Promise<void> {
    const abandon = ({ taskId }: Placement): void => {
      state.abandon(taskId, this.#store.committed.task(taskId));
    };
    try {
      const refused = await this.#store.update((tx) =>
        batch.filter((placement) => !assignTask(tx, placement)),
      );
      refused.forEach(abandon);
    } catch (error) {
      batch.forEach(abandon);
      throw error;
    }
  }

  async #explain(state: ClusterState, { taskIds, reason }: Refusal): Promise<void> {
    try {
      await this.#store.update((tx) => {
        for (const taskId of taskIds) recordReason(tx, taskId, reason);
      });
    } catch (error) {
      state.retryBlocked();
      throw error;
    }
    this.#logger.info({ tasks: taskIds.length, reason }, "tasks wait for a node");
  }
}

/** @returns whether the store's head still allows this placement */
function assignTask(tx: Transaction, placement: Placement): boolean {
  const { taskId, nodeId } = placement;
  const task = tx.view.task(taskId);
  if (task === undefined || !isWaiting(task) || tx.view.node(nodeId) === undefined) return false;
  tx.apply(assignmentOf(placement));
  return true;
}

function recordReason(tx: Transaction, taskId: TaskId, reason: string): void {
  const task = tx.view.task(taskId);
  if (task === undefined || !isWaiting(task)) return;
  const status = { ...task.status, atMs: tx.atMs, error: reason };
  tx.apply({ kind: "observe-task", taskId, status });
}

function inBatches<T>(items: readonly T[]): T[][] {
  const batches: T[][] = [];
  for (let at = 0; at < items.length; at += CHANGES_PER_COMMAND) {
    batches.push(items.slice(at, at + CHANGES_PER_COMMAND));
  }
  return batches;
}
