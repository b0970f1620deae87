/**
 * Ends an HTTP request, and its response, at a deadline or when a signal aborts. Costs much less than
 * an `AbortController` per request.
 */
import type { ClientRequest } from "node:http";

import type { Clock, Timer } from "../ports/clock.js";

export class RequestDeadline {
  readonly #signal: AbortSignal;
  readonly #timer: Timer;
  #request: ClientRequest | undefined;
  #state: "open" | "cancelled" | "expired" = "open";
  readonly #cancel = (): void => this.#end("cancelled");

  constructor(clock: Clock, limitMs: number, signal: AbortSignal) {
    this.#signal = signal;
    this.#timer = clock.after(limitMs, () => this.#end("expired"));
    signal.addEventListener("abort", this.#cancel);
  }

  /** What ended the request, if anything. */
  get state(): "open" | "cancelled" | "expired" {
    return this.#state;
  }

  watch(request: ClientRequest): void {
    this.#request = request;
  }

  /** Removes the deadline; the signal stays in effect. */
  disarm(): void {
    this.#timer.cancel();
  }

  release(): void {
    this.#timer.cancel();
    this.#signal.removeEventListener("abort", this.#cancel);
  }

  #end(state: "cancelled" | "expired"): void {
    this.#state = state;
    this.release();
    this.#request?.destroy(new Error(`request ${state}`));
  }
}
