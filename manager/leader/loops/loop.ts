/**
 * How a loop of the leader is declared: its name, what wakes it, and its pass. A loop is a value that
 * is created for one term, so its memory ends with that term. `runLoops` does everything else.
 *
 * An event only wakes a loop, and the pass then reads everything that it needs. So a pass must do
 * nothing when it is repeated without a change. A pass that throws is logged and repeated with a back-off.
 */
import type { Measurements } from "../../../shared/metrics/measurements.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreAccess } from "../../store/store-access.js";
import type { WorkQueue } from "./work-queue.js";

/** What every loop gets. A loop that needs more of the leader's context extends this type. */
export interface LoopContext {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A loop whose pass covers all of its work. */
export interface Loop {
  /** The name is a label of metrics, and a field in the log. */
  readonly name: string;
  /** Whether a committed event needs another pass. */
  wakesOn?(event: StoreEvent): boolean;
  /**
   * A pass is due this long after the start of the one before. With a period, the first pass runs one
   * period after the start of the term. Without one, it runs at once.
   */
  readonly periodMs?: number;
  pass(pass: Pass): Promise<void>;
}

export interface Pass {
  /** Aborts when the term ends. */
  readonly signal: AbortSignal;
  /** Asks for another pass as soon as this one has ended. */
  readonly repeat: () => void;
  /** Asks for another pass after a delay. Of several delays, the one that ends first counts. */
  readonly repeatAfter: (delayMs: number) => void;
}

/**
 * A loop with a queue of its own, which has a pass for each key, such as the id of a service. Other
 * loops can wake it through this queue.
 */
export interface KeyedLoop<Key extends string = string> {
  /** The name is a label of metrics, and a field in the log. */
  readonly name: string;
  readonly queue: WorkQueue<Key>;
  /** How many keys may be in a pass at once. The default is 1. */
  readonly concurrency?: number;
  /** Enqueues the keys with which a term starts. */
  start?(): void;
  /** Enqueues the keys that the events of one committed command affect. */
  observe?(events: readonly StoreEvent[]): void;
  pass(key: Key, signal: AbortSignal): Promise<void>;
  /** Ends what the passes have left running. It is called after the last pass of the term. */
  stop?(): Promise<void> | void;
}

/** Work that lasts for a term but has no passes, such as the dispatcher's sessions. */
export interface Activity {
  readonly name: string;
  /** Runs until aborted, and resolves once all of its work has ended. */
  run(options: { readonly signal: AbortSignal }): Promise<void>;
}

export type LeaderLoop = Activity | KeyedLoop | Loop;

/** The runner only watches the store. Without measurements, it does not time the passes. */
export interface RunnerContext extends Omit<LoopContext, "store"> {
  readonly store: Pick<StoreAccess, "watch">;
  readonly measurements?: Pick<Measurements, "loopPasses"> | undefined;
}
