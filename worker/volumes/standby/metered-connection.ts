/** Counts the bytes of a connection, so that its two ends can compare them. Destroying it closes the connection. */
import { Duplex } from "node:stream";

import { UnavailableError } from "../../../shared/errors/cluster-error.js";

export class MeteredConnection extends Duplex {
  sentBytes = 0;
  receivedBytes = 0;
  wasClosedByPeer = false;
  readonly #connection: Duplex;

  constructor(connection: Duplex) {
    super();
    this.#connection = connection;
    // The pool sees a failure at its next read or write, and may have no listener until then.
    this.on("error", () => undefined);
    connection.on("data", (bytes: Buffer) => {
      this.receivedBytes += bytes.length;
      if (!this.push(bytes)) connection.pause();
    });
    connection.once("end", () => {
      this.#notePeerClosed();
      this.push(null);
    });
    connection.once("close", () => {
      this.#notePeerClosed();
      if (!connection.readableEnded) this.destroy(brokenError());
    });
    connection.resume();
  }

  /** The reader is not behind, and the stream has not ended. */
  get awaitsBytes(): boolean {
    return !this.#connection.isPaused() && !this.#connection.readableEnded;
  }

  override _read(): void {
    this.#connection.resume();
  }

  override _write(bytes: Buffer, _encoding: string, done: (error?: Error) => void): void {
    this.sentBytes += bytes.length;
    this.#connection.write(bytes, (error) => {
      if (error) this.#notePeerClosed();
      done(error ? brokenError() : undefined);
    });
  }

  override _final(done: () => void): void {
    this.#connection.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#connection.destroy();
    done(error);
  }

  #notePeerClosed(): void {
    if (!this.destroyed) this.wasClosedByPeer = true;
  }
}

function brokenError(): UnavailableError {
  return new UnavailableError("the connection for a snapshot was interrupted");
}
