/**
 * Allocates virtual IPs and ports to services, addresses to tasks (new → pending), and to each node
 * its own address on every network that it serves. Runs on the leader only, and is the only writer
 * of these fields.
 *
 * The pools are computed from the store (`core/allocated-resources.ts`) at the beginning of each
 * term, and follow its events from then on. A released address or port is not reused for a minute,
 * even if another manager was leader when it was released. If an allocation fails, the reason is
 * stored on the task and the allocation is retried.
 */
import type { Steps } from "../../shared/core/steps.js";
import type { KeyedLoop, LoopContext } from "../leader/loops/loop.js";
import { runInTurns } from "../leader/loops/run-in-turns.js";
import { WorkQueue } from "../leader/loops/work-queue.js";
import type { StoreEvent } from "../store/core/change.js";
import { decideAllocation } from "./core/allocate.js";
import { type AllocationKey, PendingAllocations } from "./core/pending-allocations.js";
import type { RecentlyReleased } from "./core/recently-released.js";

/** The store accepts 1,000 changes per command. */
const KEYS_PER_COMMAND = 1_000;
/** Retry interval of failed allocations; a released address becomes available after a minute. */
const TRY_AGAIN_MS = 5_000;

type Key = "pending" | "blocked";

export interface AllocatorOptions extends LoopContext {
  /** Every manager tracks these from its start, whether it leads or not. */
  readonly recentlyReleased: RecentlyReleased;
}

export class Allocator implements KeyedLoop<Key> {
  readonly name = "allocator";
  readonly queue: WorkQueue<Key>;
  readonly #options: AllocatorOptions;
  /** Undefined until it is loaded, at the start and after a failed command. */
  #pending: PendingAllocations | undefined;
  /** What was pending before a failed command. */
  #former: PendingAllocations | undefined;

  constructor(options: AllocatorOptions) {
    this.#options = options;
    this.queue = new WorkQueue(options.clock);
  }

  start(): void {
    this.#enqueueWork();
  }

  observe(events: readonly StoreEvent[]): void {
    this.#pending?.observe(events, this.#options.clock.nowMs());
    this.#enqueueWork();
  }

  async pass(key: Key, signal: AbortSignal): Promise<void> {
    if (this.#pending === undefined) await runInTurns(this.#load(), this.#options.clock, signal);
    if (key === "blocked") this.#pending?.retryBlocked();
    await this.#write(this.#pending?.take(KEYS_PER_COMMAND) ?? []);
    this.#enqueueWork();
    if (this.#pending?.hasBlocked === true) this.queue.enqueueAfter("blocked", TRY_AGAIN_MS);
  }

  /**
   * Allocates for these objects, which need not be committed yet, and proposes the command before
   * it returns. While the pools are still loading, it leaves the objects to the loop.
   */
  allocate(keys: readonly AllocationKey[]): Promise<void> {
    return this.#write(keys).finally(() => this.#enqueueWork());
  }

  async #write(keys: readonly AllocationKey[]): Promise<void> {
    const { store, clock } = this.#options;
    const pending = this.#pending;
    if (pending === undefined || keys.length === 0) return;
    const transaction = { hasRun: false };
    try {
      await store.update((tx) => {
        transaction.hasRun = true;
        const { view, atMs } = tx;
        const allocation = { view, resources: pending.resources, nowMs: clock.nowMs(), atMs };
        for (const key of keys) {
          const { change, outcome } = decideAllocation(allocation, key);
          if (change !== undefined) tx.apply(change);
          if (outcome === "blocked") pending.markBlocked(key);
        }
      });
    } catch (error) {
      if (!transaction.hasRun) {
        // The pools are intact, and may hold the addresses of another command in flight.
        for (const key of keys) pending.markBlocked(key);
        pending.retryBlocked();
        throw error;
      }
      this.#former ??= this.#pending;
      this.#pending = undefined;
      throw error;
    }
  }

  *#load(): Steps<void> {
    const { store, clock, recentlyReleased } = this.#options;
    const missed: (readonly StoreEvent[])[] = [];
    const watch = store.watch(({ events }) => void missed.push(events));
    try {
      const known = { former: this.#former, recentlyReleased };
      const pending = yield* PendingAllocations.load(store.committed, clock.nowMs(), known);
      for (const events of missed) pending.observe(events, clock.nowMs());
      this.#pending = pending;
      this.#former = undefined;
    } finally {
      watch.close();
    }
  }

  #enqueueWork(): void {
    if (this.#pending === undefined || this.#pending.hasWork) this.queue.enqueue("pending");
  }
}
