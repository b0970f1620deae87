/**
 * Cancels the calls of one connection one per turn of the event loop. Node.js has looped forever and
 * exhausted the memory when a stream was reset while another one, reset in the same turn, still had
 * unsent data (`Http2Session::SendPendingData` called from `Http2Stream::SubmitRstStream`). That
 * was on Node.js 20, and no fix is known.
 */
export class CancelQueue {
  #last: Promise<void> = Promise.resolve();

  /** Schedules `cancel`. */
  add(cancel: () => void): void {
    this.#last = this.#last.then(nextTurn).then(cancel);
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
