/**
 * Turns the results of a task's primary check into the role that the agent reports. An answer
 * counts at once. A check without an answer takes the role away only when it repeats, because
 * losing the role resets all connections of a busy primary.
 */
import { backOffMs } from "../../../shared/core/back-off.js";
import { HOUR_MS } from "../../../shared/core/time.js";
import type { Check } from "../../../shared/model/readiness.js";
import type { TaskRole, TaskStatus } from "../../../shared/model/task.js";
import type { ProbeFailure } from "../../engine/core/probe-failure.js";

/**
 * A changed detail is reported less and less often, because each report is a write. A standby fails
 * the check for months, possibly with another output each time.
 */
const NEW_DETAIL = { firstMs: 2_000, limitMs: HOUR_MS };

export class RoleTracker {
  /** Undefined until the first result. */
  current: TaskRole | undefined;
  readonly delayMs: number;
  readonly #retries: number;
  #unanswered = 0;
  #details = 0;
  #nextDetailMs = -Infinity;

  /** @param reported stays valid after a restart of the agent, until checks say otherwise */
  constructor({ intervalMs, retries }: Check, reported: TaskStatus) {
    this.current = reported.role;
    this.delayMs = intervalMs;
    this.#retries = retries;
  }

  passed(): void {
    this.#unanswered = 0;
    if (this.current?.claim !== "primary") this.current = { claim: "primary" };
  }

  failed({ detail, isUnfinished, reason }: ProbeFailure, nowMs: number): void {
    const isAnswer = reason !== "no-answer" && !isUnfinished;
    this.#unanswered = isAnswer ? 0 : this.#unanswered + 1;
    if (!isAnswer && this.#unanswered < this.#retries) return;
    const hasClaimed = this.current !== undefined && this.current.claim !== "standby";
    const claim = hasClaimed && !isAnswer ? "unresponsive" : "standby";
    if (claim !== this.current?.claim) this.#details = 0;
    else if (detail === this.current.detail || nowMs < this.#nextDetailMs) return;
    this.current = { claim, detail };
    this.#nextDetailMs = nowMs + backOffMs(NEW_DETAIL, ++this.#details);
  }
}
