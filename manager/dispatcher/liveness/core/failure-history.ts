/**
 * Delays the return of flapping nodes, because each failure moves their tasks. From its second
 * return within a few minutes, a node must stay connected for some time before it counts as ready;
 * the time doubles with each failure.
 */
import { backOffMs } from "../../../../shared/core/back-off.js";

const WAIT = { firstMs: 1_000, limitMs: 60_000 };
/** Older failures are ignored. */
const WINDOW_MS = 300_000;
/** The waiting time does not double beyond this number of failures. */
const MAX_FAILURES = 8;

export class FailureHistory {
  #failuresAtMs: number[] = [];

  record(atMs: number): void {
    this.#failuresAtMs = [...this.#failuresAtMs, atMs].slice(-MAX_FAILURES);
  }

  /** Number of failures that still count. */
  count(nowMs: number): number {
    this.#failuresAtMs = this.#failuresAtMs.filter((atMs) => nowMs - atMs < WINDOW_MS);
    return this.#failuresAtMs.length;
  }

  /** How long a node that returns now must stay connected before it counts as ready. */
  waitMs(nowMs: number): number {
    const repetitions = this.count(nowMs) - 1;
    if (repetitions <= 0) return 0;
    return backOffMs(WAIT, repetitions);
  }
}
