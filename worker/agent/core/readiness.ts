/**
 * Turns the results of a task's checks into what the agent reports. Each report is a write to the
 * cluster's log, so a task whose results keep changing causes only a few in a minute.
 */
import { backOffMs } from "../../../shared/core/back-off.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import { OVERDUE_AFTER_MS, type ReadinessCheck } from "../../../shared/model/readiness.js";
import type { NotReady, TaskStatus } from "../../../shared/model/task.js";
import type { ProbeFailure } from "../../engine/core/probe-failure.js";

/** `unknown`: the task has just started, and there is nothing to say yet. */
export type Readiness =
  | "ready"
  | "unknown"
  | { readonly notReady: NotReady; readonly error: string };

/** Most programs listen within this time, and need no report. */
const QUIET_MS = 2_000;
const NEW_REASON_AFTER_MS = 5_000;
/** A changed detail alone is reported rarely, because a command's output may differ each time. */
const NEW_DETAIL_AFTER_MS = 60_000;
/**
 * An update waits for the first success, so a starting task is checked more often than its interval
 * says.
 */
const WHILE_STARTING = { firstMs: 50, limitMs: 1_000 };
/** A refused connection costs the task nothing, and doubled delays would add up to a second to each stop-first outage. */
const UNTIL_LISTENING = { ...WHILE_STARTING, factor: 1.1 };
const FAST_CHECKS_MAX = 120;

export class ReadinessTracker {
  current: Readiness;
  readonly #check: ReadinessCheck;
  #isStarting: boolean;
  #failures = 0;
  #failingSinceMs = 0;
  #reason: { readonly name: NotReady["reason"]; readonly sinceMs: number } | undefined;
  #reportedMs = -Infinity;

  /** The reported status stays valid after a restart of the agent, until checks say otherwise. */
  constructor(check: ReadinessCheck, { error = "", notReady, state }: TaskStatus) {
    this.#check = check;
    this.#isStarting = state !== "running";
    if (notReady) this.current = { notReady, error };
    else this.current = this.#isStarting ? "unknown" : "ready";
  }

  /** The time until the next check. */
  get delayMs(): number {
    if (!this.#isStarting || this.#failures >= FAST_CHECKS_MAX) return this.#check.intervalMs;
    const backOff = this.#reason?.name === "not-listening" ? UNTIL_LISTENING : WHILE_STARTING;
    return backOffMs(backOff, this.#failures);
  }

  passed(): void {
    this.current = "ready";
    this.#isStarting = false;
    this.#failures = 0;
    this.#reason = undefined;
  }

  failed({ detail, reason }: ProbeFailure, nowMs: number): void {
    if (this.#failures++ === 0) this.#failingSinceMs = nowMs;
    if (this.#reason?.name !== reason) this.#reason = { name: reason, sinceMs: nowMs };
    const { deadlineMs } = this.#check;
    // The check's own deadline counts from the first failure, a default from the reason's start.
    const defaultLimitMs = OVERDUE_AFTER_MS[reason] ?? Infinity;
    const limitMs = deadlineMs ?? defaultLimitMs;
    const sinceMs = deadlineMs === undefined ? this.#reason.sinceMs : this.#failingSinceMs;
    const before = typeof this.current === "string" ? undefined : this.current.notReady;
    const isOverdue = nowMs - sinceMs >= limitMs || (before?.reason === reason && before.isOverdue);
    if (!this.#isDue({ reason, isOverdue }, nowMs)) return;
    const error = `not ready${isOverdue ? ` after ${limitMs / SECOND_MS}s` : ""}: ${detail}`;
    if (typeof this.current !== "string" && this.current.error === error) return;
    this.current = { notReady: { reason, isOverdue }, error };
    this.#reportedMs = nowMs;
  }

  #isDue({ isOverdue, reason }: NotReady, nowMs: number): boolean {
    if (this.current === "ready") return this.#failures >= this.#check.retries;
    if (this.current === "unknown") return nowMs - this.#failingSinceMs >= QUIET_MS;
    const before = this.current.notReady;
    const waitMs = reason === before.reason ? NEW_DETAIL_AFTER_MS : NEW_REASON_AFTER_MS;
    return isOverdue !== before.isOverdue || nowMs - this.#reportedMs >= waitMs;
  }
}
