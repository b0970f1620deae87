/**
 * Writes reported task statuses to the store: all reports of all agents within 50 ms form one
 * proposal. An invalid report is dropped without affecting the others.
 */
import { pause } from "../../shared/async/signals.js";
import { Wakeup } from "../../shared/async/wakeup.js";
import { ClusterError, type ErrorCode, NoLeaderError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { TaskStatusUpdate } from "../../shared/rpc/dispatcher-messages.js";
import type { StoreReader, StoreWriter } from "../store/store-access.js";
import {
  classifyReport,
  PendingReports,
  type ReportedStatus,
  statusToStore,
  truncateReport,
} from "./core/reported-status.js";

/** Interval between proposals, for all agents together. */
export const WRITE_PERIOD_MS = 50;
/** The first report waits this long for others. */
const BATCH_DELAY_MS = 2;
/** The store accepts 1,000 changes per command. */
const REPORTS_PER_PROPOSAL = 500;
/** More proposals at once would block the event loop, and hold up the writes of users. */
const PROPOSALS_AT_ONCE = 4;

const RETRYABLE: readonly ErrorCode[] = ["try-again", "proposal-dropped", "no-leader"];

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export interface StatusWriterOptions {
  readonly store: StoreReader & StoreWriter;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class StatusWriter {
  readonly #store: StoreReader & StoreWriter;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Each task has at most one report here; reports of unknown tasks are dropped before. */
  readonly #reports = new PendingReports();
  #waiters: Waiter[] = [];
  readonly #wakeup = new Wakeup();
  #ended = false;

  constructor(options: StatusWriterOptions) {
    this.#store = options.store;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /**
   * Resolves once all these reports are committed or found to be outdated.
   * @throws NoLeaderError if the term has ended.
   */
  add(nodeId: NodeId, updates: readonly TaskStatusUpdate[]): Promise<void> {
    if (this.#ended) return Promise.reject(termEnded());
    for (const { taskId, status } of updates) this.#admit({ nodeId, taskId, status });
    if (this.#reports.size === 0) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters.push({ resolve, reject });
      this.#wakeup.wake();
    });
  }

  /** Runs until `signal` aborts; pending calls of `add` are then rejected. */
  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    try {
      for (;;) {
        if (this.#reports.size === 0) await this.#wakeup.wait(signal);
        await pause(this.#clock, BATCH_DELAY_MS, signal);
        if (signal.aborted) break;
        await this.#writeAll();
        await pause(this.#clock, WRITE_PERIOD_MS - BATCH_DELAY_MS, signal);
      }
    } finally {
      this.#ended = true;
      for (const { reject } of this.#waiters.splice(0)) reject(termEnded());
    }
  }

  #admit(report: ReportedStatus): void {
    const reportClass = classifyReport(report, this.#store.committed.task(report.taskId));
    if (reportClass === "store") this.#reports.add(truncateReport(report));
    else if (reportClass === "foreign") {
      const { nodeId, taskId, status } = report;
      this.#logger.warn(
        { nodeId, taskId, state: status.state },
        "rejected a task status that this node may not report",
      );
    }
  }

  async #writeAll(): Promise<void> {
    const waiters = this.#waiters.splice(0);
    const batches = this.#reports.takeAll(REPORTS_PER_PROPOSAL);
    const failed: (readonly ReportedStatus[])[] = [];
    while (batches.length > 0) {
      const next = batches.splice(0, PROPOSALS_AT_ONCE);
      failed.push(...(await Promise.all(next.map((batch) => this.#write(batch)))));
    }
    const remaining = failed.flat();
    if (remaining.length === 0) {
      for (const { resolve } of waiters) resolve();
      return;
    }
    this.#reports.putBack(remaining);
    this.#waiters.unshift(...waiters);
  }

  /** @returns the reports to retry. */
  async #write(batch: readonly ReportedStatus[]): Promise<readonly ReportedStatus[]> {
    try {
      await this.#store.update((tx) => {
        for (const report of batch) {
          const { taskId, status } = report;
          const task = tx.view.task(taskId);
          if (task === undefined || classifyReport(report, task) !== "store") continue;
          tx.apply({ kind: "observe-task", taskId, status: statusToStore(tx.view, task, status) });
        }
      });
      return [];
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      if (RETRYABLE.includes(error.code)) return batch;
      if (batch.length > 1) return await this.#writeHalves(batch);
      this.#logger.warn(
        { report: batch[0], reason: error.message },
        "dropped an invalid task status",
      );
      return [];
    }
  }

  /** Splits a rejected batch to find the invalid report. */
  async #writeHalves(batch: readonly ReportedStatus[]): Promise<readonly ReportedStatus[]> {
    const middle = Math.ceil(batch.length / 2);
    const halves = [batch.slice(0, middle), batch.slice(middle)];
    return (await Promise.all(halves.map((half) => this.#write(half)))).flat();
  }
}

function termEnded(): NoLeaderError {
  return new NoLeaderError("this manager no longer leads");
}
