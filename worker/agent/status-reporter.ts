/**
 * The latest status of every task on this node, and which of them the managers have yet to store.
 * An older status is dropped when a newer one exists: states only move forward, so the later state
 * is the current one.
 */
import type { TaskId } from "../../shared/model/ids.js";
import { isSameAnswers } from "../../shared/model/route-answers.js";
import type { TaskStatus } from "../../shared/model/task.js";
import { observedRank } from "../../shared/model/task-state.js";
import type { TaskStatusUpdate } from "../../shared/rpc/dispatcher-messages.js";
import type { StoredStatus } from "./agent-storage.js";

/** Limits a message to about 200 kB. */
const BATCH_LIMIT = 1000;

export interface StatusBatch {
  readonly batch: number;
  readonly updates: readonly TaskStatusUpdate[];
}

export class StatusReporter {
  readonly #current = new Map<TaskId, TaskStatus>();
  readonly #pending = new Set<TaskId>();
  readonly #onChange: () => void;
  #lastBatch = 0;
  #sent: StatusBatch | undefined;

  /** @param onChange called after every change that should be stored or sent. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  restore(statuses: readonly StoredStatus[]): void {
    for (const { taskId, status, delivery } of statuses) {
      this.#current.set(taskId, status);
      if (delivery === "pending") this.#pending.add(taskId);
    }
  }

  /**
   * Merges the status that a manager has stored. If the local one is newer, it is reported again.
   * Readiness, the role and the answers change within one state, and only this node knows them.
   */
  merge(taskId: TaskId, status: TaskStatus): void {
    const known = this.#current.get(taskId);
    if (known === undefined || observedRank(known.state) < observedRank(status.state)) {
      this.#current.set(taskId, status);
      this.#pending.delete(taskId);
    } else if (
      observedRank(known.state) > observedRank(status.state) ||
      known.notReady?.reason !== status.notReady?.reason ||
      known.role?.claim !== status.role?.claim ||
      !isSameAnswers(known.answers, status.answers)
    ) {
      this.#pending.add(taskId);
    }
    this.#onChange();
  }

  report(taskId: TaskId, status: TaskStatus): void {
    this.#current.set(taskId, status);
    this.#pending.add(taskId);
    this.#onChange();
  }

  /** `progress`: only steps on the way to `running` are pending, which the managers do not act on. */
  get pending(): "nothing" | "progress" | "results" {
    for (const taskId of this.#pending) {
      const { state = "running" } = this.#current.get(taskId) ?? {};
      if (observedRank(state) >= observedRank("running")) return "results";
    }
    return this.#pending.size === 0 ? "nothing" : "progress";
  }

  current(taskId: TaskId): TaskStatus | undefined {
    return this.#current.get(taskId);
  }

  /** Called when the task is no longer assigned: its status is not reported any more. */
  remove(taskId: TaskId): void {
    this.#current.delete(taskId);
    this.#pending.delete(taskId);
    this.#onChange();
  }

  /**
   * The next batch to send; undefined if nothing is pending or the previous batch is not
   * acknowledged.
   */
  takeBatch(): StatusBatch | undefined {
    if (this.#sent !== undefined || this.#pending.size === 0) return undefined;
    const updates: TaskStatusUpdate[] = [];
    for (const taskId of this.#pending) {
      const status = this.#current.get(taskId);
      if (status !== undefined) updates.push({ taskId, status });
      if (updates.length === BATCH_LIMIT) break;
    }
    this.#sent = { batch: ++this.#lastBatch, updates };
    return this.#sent;
  }

  /** The managers have committed a batch. Statuses reported since it was sent stay pending. */
  acknowledge(batch: number): void {
    if (this.#sent?.batch !== batch) return;
    for (const { taskId, status } of this.#sent.updates) {
      if (this.#current.get(taskId) === status) this.#pending.delete(taskId);
    }
    this.#sent = undefined;
    this.#onChange();
  }

  /** The session ended before the last batch was acknowledged: it is sent again. */
  resetSent(): void {
    this.#sent = undefined;
  }

  toStored(): StoredStatus[] {
    return [...this.#current].map(([taskId, status]) => {
      return { taskId, status, delivery: this.#pending.has(taskId) ? "pending" : "stored" };
    });
  }
}
