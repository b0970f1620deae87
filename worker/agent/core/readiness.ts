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
  #lastFailure: { readonly reason: NotReady["reason"]; readonly atMs: number } | undefined;
  /** How long each reason has held since the last success. A broken program may alternate between them. */
  readonly #heldMs = new Map<NotReady["reason"], number>();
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
    const backOff =
      this.#lastFailure?.reason === "not-listening" ? UNTIL_LISTENING : WHILE_STARTING;
    return backOffMs(backOff, this.#failures);
  }

  passed(): void {
    this.current = "ready";
    this.#isStarting = false;
    this.#failures = 0;
    this.#lastFailure = undefined;
    this.#heldMs.clear();
  }

  failed({ detail, reason }: ProbeFailure, nowMs: number): void {
    if (this.#failures++ === 0) this.#failingSinceMs = nowMs;
    const heldMs = this.#recordReason(reason, nowMs);
    const { deadlineMs } = this.#check;
    // The check's own deadline counts from the first failure, a default only while its reason holds.
    const defaultLimitMs = OVERDUE_AFTER_MS[reason] ?? Infinity;
    const limitMs = deadlineMs ?? defaultLimitMs;
    const failedMs = deadlineMs === undefined ? heldMs : nowMs - this.#failingSinceMs;
    const before = typeof this.current === "string" ? undefined : this.current.notReady;
    const isOverdue = failedMs >= limitMs || (before?.reason === reason && before.isOverdue);
    if (!this.#isDue({ reason, isOverdue }, nowMs)) return;
    const error = `not ready${isOverdue ? ` after ${limitMs / SECOND_MS}s` : ""}: ${detail}`;
    if (typeof this.current !== "string" && this.current.error === error) return;
    this.current = { notReady: { reason, isOverdue }, error };
    this.#reportedMs = nowMs;
  }

  /** @returns how long the reason has held */
  #recordReason(reason: NotReady["reason"], nowMs: number): number {
    const last = this.#lastFailure;
    if (last !== undefined)
      this.#heldMs.set(last.reason, (this.#heldMs.get(last.reason) ?? 0) + nowMs - last.atMs);
    this.#lastFailure = { reason, atMs: nowMs };
    return this.#heldMs.get(reason) ?? 0;
  }

  #isDue({ isOverdue, reason }: NotReady, nowMs: number): boolean {
    if (this.current === "ready") return this.#failures >= this.#check.retries;
    if (this.current === "unknown") return nowMs - this.#failingSinceMs >= QUIET_MS;
    const before = this.current.notReady;
    const waitMs = reason === before.reason ? NEW_DETAIL_AFTER_MS : NEW_REASON_AFTER_MS;
    return (isOverdue && !before.isOverdue) || nowMs - this.#reportedMs >= waitMs;
  }
}
