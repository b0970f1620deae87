/**
 * Paces the requests to one URL, so that they do not overload a slow site. A request waits for the end of the one
 * before. It overtakes that only if the site usually answers sooner, because one that hangs on a lost host must not hide
 * that other hosts answer. Without an answer, each such wait is twice as long as the one before.
 */

/** A request is overdue after this multiple of the time of the last answer. */
const OVERDUE_FACTOR = 2;

export class ProbePace {
  /** When the newest request was sent, while it has not ended. */
  #waitingSinceMs: number | undefined;
  #lastAnswer: { readonly atMs: number; readonly tookMs: number } | undefined;

  allowsRequest(nowMs: number): boolean {
    const sentAtMs = this.#waitingSinceMs;
    if (sentAtMs === undefined) return true;
    if (this.#lastAnswer === undefined) return false;
    const { atMs, tookMs } = this.#lastAnswer;
    return nowMs - sentAtMs > Math.max(OVERDUE_FACTOR * tookMs, sentAtMs - atMs);
  }

  sent(nowMs: number): void {
    this.#waitingSinceMs = nowMs;
  }

  ended(sentAtMs: number, nowMs: number, result: "answered" | "failed"): void {
    if (sentAtMs === this.#waitingSinceMs) this.#waitingSinceMs = undefined;
    if (result === "answered") this.#lastAnswer = { atMs: nowMs, tookMs: nowMs - sentAtMs };
  }
}
