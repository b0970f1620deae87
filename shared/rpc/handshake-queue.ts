/**
 * Starts a few TLS handshakes per turn of the event loop. Thousands of agents connect at once to a new
 * leader, and all of their handshakes in one turn would hold up its heartbeats of Raft for seconds.
 */

/** Each handshake blocks the event loop for some milliseconds. */
export const HANDSHAKES_PER_TURN = 8;

export class HandshakeQueue {
  readonly #waiting: (() => void)[] = [];
  #startedInTurn = 0;

  add(start: () => void): void {
    this.#waiting.push(start);
    this.#startSome();
  }

  #startSome(): void {
    for (const start of this.#waiting.splice(0, HANDSHAKES_PER_TURN - this.#startedInTurn)) {
      if (this.#startedInTurn++ === 0) setImmediate(() => this.#nextTurn());
      start();
    }
  }

  #nextTurn(): void {
    this.#startedInTurn = 0;
    this.#startSome();
  }
}
