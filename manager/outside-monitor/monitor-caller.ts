/**
 * The leader's loop that calls the outside monitor every minute, unless a critical problem is open.
 */
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import { MONITOR_KEY } from "../../shared/records/monitor.js";
import type { StoredRecord } from "../../shared/records/record.js";
import { ControlLoop } from "../loops/control-loop.js";
import type { LeaderLoop } from "../loops/leader-loops.js";
import { ping } from "../notifications/post.js";
import { openProblems } from "../problems/core/read-problems.js";
import { findRecord, recordChange } from "../records/core/read-records.js";
import { updateRecord } from "../records/write-records.js";
import type { StoreAccess } from "../store/store-access.js";
import {
  type CallResult,
  changedStatus,
  FIRST_CALL_MS,
  intervalAfterMs,
  withholdingReason,
} from "./core/plan-call.js";

export interface MonitorCallerOptions {
  readonly store: StoreAccess;
  /** Resolves once a quorum has confirmed the leader. It writes nothing. */
  readonly confirmQuorum: (signal: AbortSignal) => Promise<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Monitor = StoredRecord<"monitor">;

export class MonitorCaller implements LeaderLoop {
  readonly name = "outside monitor";
  readonly #options: MonitorCallerOptions;
  readonly #loop: ControlLoop<typeof MONITOR_KEY>;
  /**
   * When the monitor with this `uid` is due. A new URL gets a new `uid`, so it is called at once.
   */
  #nextCall: { readonly uid: string; readonly dueMs: number } | undefined;

  constructor(options: MonitorCallerOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({
      ...options,
      name: this.name,
      reconcile: (_key, signal) => this.#reconcile(signal),
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { clock, store } = this.#options;
    const monitor = findRecord(store.committed, "monitor", MONITOR_KEY);
    // `skep monitor set` is waiting for the first call of a pending monitor.
    if (monitor !== undefined && monitor.facts.status.State !== "pending")
      this.#nextCall = { uid: monitor.uid, dueMs: clock.nowMs() + FIRST_CALL_MS };
    const watch = store.watch(({ events }) => {
      for (const event of events) {
        const kind = recordChange(event)?.kind;
        if (kind === "monitor" || kind === "problem") this.#loop.enqueue(MONITOR_KEY);
      }
    });
    try {
      this.#loop.enqueue(MONITOR_KEY);
      await this.#loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    const { clock, store } = this.#options;
    const monitor = findRecord(store.committed, "monitor", MONITOR_KEY);
    if (monitor === undefined) return;
    const reason = withholdingReason(openProblems(store.committed, clock.wallMs()));
    if (reason !== undefined) {
      this.#nextCall = undefined;
      await this.#record(monitor, { State: "withheld", Message: reason });
      return;
    }
    const waitMs = this.#nextCall?.uid === monitor.uid ? this.#nextCall.dueMs - clock.nowMs() : 0;
    if (waitMs > 0) {
      this.#loop.enqueueAfter(MONITOR_KEY, waitMs);
      return;
    }
    await this.#call(monitor, signal);
    this.#loop.enqueue(MONITOR_KEY);
  }

  async #call(monitor: Monitor, signal: AbortSignal): Promise<void> {
    const { clock, confirmQuorum } = this.#options;
    // A leader that was paused or cut off does not know yet that it has lost its quorum.
    await confirmQuorum(signal);
    const beganMs = clock.nowMs();
    const outcome = await ping(monitor, clock, signal);
    if (signal.aborted) return;
    this.#nextCall = { uid: monitor.uid, dueMs: beganMs + intervalAfterMs(outcome) };
    const state = outcome.kind === "delivered" ? "delivered" : "failed";
    await this.#record(monitor, { State: state, Message: outcome.message });
  }

  async #record(monitor: Monitor, result: CallResult): Promise<void> {
    const { clock, logger, store } = this.#options;
    const status = changedStatus(monitor.facts.status, result, clock.wallMs());
    if (status === undefined) return;
    if (status.State === "failed")
      logger.warn({ problem: status.Message }, "a call of the outside monitor failed");
    await store.update((tx) => updateRecord(tx, monitor, { status }));
  }
}
