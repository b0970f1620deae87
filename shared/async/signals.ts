/** The ways in which code follows an `AbortSignal`. None of them leaves a listener behind. */
import type { Clock } from "../ports/clock.js";

/**
 * Calls `listener` when `signal` aborts, or at once if it has aborted.
 * @returns a function that removes the listener
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted === true) listener();
  else signal?.addEventListener("abort", listener, { once: true });
  return () => signal?.removeEventListener("abort", listener);
}

/** Resolves when `signal` aborts. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => onAbort(signal, () => resolve()));
}

/** @throws the signal's reason once it aborts; the work behind `promise` continues */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const unlisten = onAbort(signal, () => reject(signal.reason as Error));
    promise.finally(unlisten).then(resolve, reject);
  });
}

/**
 * A controller that also aborts with `parent`, until it is disposed of. A signal of `AbortSignal.any`
 * would stay in memory for as long as its parent.
 */
export function childController(parent: AbortSignal): AbortController & Disposable {
  const controller = new AbortController();
  const unlisten = onAbort(parent, () => controller.abort(parent.reason));
  return Object.assign(controller, { [Symbol.dispose]: unlisten });
}

/** Sleeps in a loop that checks its signal itself: an abort ends the pause, and throws nothing. */
export function pause(clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> {
  return clock.sleep(delayMs, signal).catch(() => undefined);
}
