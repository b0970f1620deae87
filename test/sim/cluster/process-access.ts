/**
 * Access of a simulated process to its engine, disk and store. Results are delivered like messages:
 * not while the process is stopped, and never after it has died.
 */
import type { StoreView } from "../../../manager/store/core/view.js";
import type { Store } from "../../../manager/store/store.js";
import type {
  CommittedBatch,
  StoreAccess,
  Transaction,
  UpdateOptions,
  Watch,
} from "../../../manager/store/store-access.js";
import { NoLeaderError } from "../../../shared/errors/cluster-error.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type {
  Engine,
  EngineEvent,
  ProbedTask,
  Prober,
  StopOptions,
  TaskRun,
} from "../../../worker/engine/engine.js";
import type { SimulatedEngine } from "../simulated-engine.js";
import type { ProcessClock } from "./process-clock.js";

export class ProcessEngine implements Engine {
  readonly #engine: SimulatedEngine;
  readonly #process: ProcessClock;

  constructor(engine: SimulatedEngine, process: ProcessClock) {
    this.#engine = engine;
    this.#process = process;
  }

  readonly prober =
    (task: ProbedTask): Prober =>
    (...probe) =>
      this.#process.deliver(this.#engine.prober(task)(...probe));

  ping(signal: AbortSignal): Promise<void> {
    return this.#process.deliver(this.#engine.ping(signal));
  }

  describe(signal: AbortSignal): ReturnType<Engine["describe"]> {
    return this.#process.deliver(this.#engine.describe(signal));
  }

  prepare(run: TaskRun, signal: AbortSignal): ReturnType<Engine["prepare"]> {
    return this.#process.deliver(this.#engine.prepare(run, signal));
  }

  start(taskId: TaskId, signal: AbortSignal): ReturnType<Engine["start"]> {
    return this.#process.deliver(this.#engine.start(taskId, signal));
  }

  observe(taskId: TaskId, signal: AbortSignal): ReturnType<Engine["observe"]> {
    return this.#process.deliver(this.#engine.observe(taskId, signal));
  }

  stop(taskId: TaskId, options: StopOptions, signal: AbortSignal): ReturnType<Engine["stop"]> {
    return this.#process.deliver(this.#engine.stop(taskId, options, signal));
  }

  remove(taskId: TaskId, signal: AbortSignal): Promise<void> {
    return this.#process.deliver(this.#engine.remove(taskId, signal));
  }

  list(signal: AbortSignal): ReturnType<Engine["list"]> {
    return this.#process.deliver(this.#engine.list(signal));
  }

  async *events(signal: AbortSignal): AsyncIterable<EngineEvent> {
    const events = this.#engine.events(signal)[Symbol.asyncIterator]();
    for (;;) {
      const { done, value } = await this.#process.deliver(events.next());
      if (done === true) return;
      yield value;
    }
  }
}

/** The replicated state as seen by one manager's process. */
export class ProcessStore implements StoreAccess {
  readonly #store: Store;
  readonly #process: ProcessClock;
  readonly #leads: () => boolean;

  /** @param leads whether its proposals can be committed, regardless of its own view */
  constructor(store: Store, process: ProcessClock, leads: () => boolean) {
    this.#store = store;
    this.#process = process;
    this.#leads = leads;
  }

  get committed(): StoreView {
    return this.#store.committed;
  }

  fork(): ReturnType<StoreAccess["fork"]> {
    return this.#store.fork();
  }

  stateHash(): string {
    return this.#store.stateHash();
  }

  requestOutcome(requestId: string): ReturnType<StoreAccess["requestOutcome"]> {
    return this.#store.requestOutcome(requestId);
  }

  update<T>(write: (tx: Transaction) => T, options?: UpdateOptions<T>): Promise<T> {
    if (this.#process.state === "dead") return new Promise(() => undefined);
    if (!this.#leads()) return Promise.reject(new NoLeaderError("another manager leads"));
    return this.#process.deliver(this.#store.update(write, options));
  }

  /**
   * Synchronous with the store, even while the process is stopped, because nothing is committed
   * then.
   */
  watch(listener: (batch: CommittedBatch) => void, options?: { readonly after?: number }): Watch {
    return this.#store.watch((batch) => {
      if (this.#process.state !== "dead") listener(batch);
    }, options);
  }
}
