/**
 * Decides when to check the kernel for drift, and how much of it: soon after a notification,
 * limited to what it is about, and periodically the host and some of its tasks in rotation.
 */
import type { TaskId } from "../../../shared/model/ids.js";

/** Minimum interval between checks after notifications, so that drift is repaired within 5 s. */
const MIN_INTERVAL_MS = 2_000;
/** The namespaces of tasks send no notifications, so they are asked whether their rules have changed. */
const LOOK_INTERVAL_MS = 1_000;
/** Interval of periodic checks, for drift that no monitor reports. */
const FULL_CHECK_INTERVAL_MS = 15_000;
/** One in this many periodic checks also reads the parts that the monitors report on. */
const ROUNDS_PER_HOST_CHECK = 4;
/**
 * A periodic check reads this many tasks. Each task with routes costs about a millisecond of CPU
 * time.
 */
const TASKS_PER_CHECK = 30;

export interface DueChecks {
  /** `unmonitored`: only the parts whose changes the kernel does not report. */
  readonly host: "due" | "unmonitored" | "not-due";
  readonly taskIds: readonly TaskId[];
}

export class DriftCheckSchedule {
  #lastCheckMs: number;
  #lastFullCheckMs: number;
  #lastLookMs: number;
  #round = 0;
  #isHostHinted = false;
  readonly #hinted = new Set<TaskId>();

  /** @param nowMs time of the last full check */
  constructor(nowMs: number) {
    this.#lastCheckMs = nowMs;
    this.#lastFullCheckMs = nowMs;
    this.#lastLookMs = nowMs;
  }

  hintHost(): void {
    this.#isHostHinted = true;
  }

  /** @param changed the tasks whose rules another program has changed */
  looked(nowMs: number, changed: readonly TaskId[]): void {
    this.#lastLookMs = nowMs;
    for (const taskId of changed) this.#hinted.add(taskId);
  }

  get lookDueMs(): number {
    return this.#lastLookMs + LOOK_INTERVAL_MS;
  }

  /** When the next check is due. */
  get dueMs(): number {
    const isHinted = this.#isHostHinted || this.#hinted.size > 0;
    const roundMs = this.#lastFullCheckMs + FULL_CHECK_INTERVAL_MS;
    return isHinted ? Math.min(roundMs, this.#lastCheckMs + MIN_INTERVAL_MS) : roundMs;
  }

  /** Marks what is due as checked now. @param running tasks that can be checked */
  takeDue(nowMs: number, running: readonly TaskId[]): DueChecks {
    const isFullCheck = nowMs >= this.#lastFullCheckMs + FULL_CHECK_INTERVAL_MS;
    const host = this.#hostCheck(isFullCheck);
    const batch = isFullCheck ? this.#nextBatch(running) : [];
    const taskIds = running.filter((taskId) => this.#hinted.has(taskId) || batch.includes(taskId));
    this.#isHostHinted = false;
    this.#hinted.clear();
    this.#lastCheckMs = nowMs;
    if (isFullCheck) this.#lastFullCheckMs = nowMs;
    return { host, taskIds };
  }

  #hostCheck(isFullCheck: boolean): DueChecks["host"] {
    if (this.#isHostHinted) return "due";
    if (!isFullCheck) return "not-due";
    return this.#round % ROUNDS_PER_HOST_CHECK === 0 ? "due" : "unmonitored";
  }

  #nextBatch(running: readonly TaskId[]): readonly TaskId[] {
    const from = (this.#round++ * TASKS_PER_CHECK) % Math.max(1, running.length);
    return running.slice(from, from + TASKS_PER_CHECK);
  }
}
