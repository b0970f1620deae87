/**
 * One incoming snapshot transfer: buffers a bounded amount of received data until the listener
 * stores it. It outlives the call that carries it, so that another call can resume it.
 */
import { Wakeup } from "../../../shared/async/wakeup.js";
import {
  InvalidArgumentError,
  TryAgainError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import { crc32c } from "../files/core/crc32c.js";
import type { PeerListener } from "../peers.js";
import { TRANSFER_TIMEOUT_MS } from "./outgoing-snapshot.js";
import type { Piece, SnapshotBegin, SnapshotEnd } from "./snapshot-rpc.js";

/** The buffer holds about as much as is in transit, so that the disk always has data to write. */
const BUFFER_BYTES = 4 * 1024 * 1024;

export class IncomingSnapshot {
  readonly #begin: SnapshotBegin;
  readonly #clock: Clock;
  /** Settles when the listener has stored or rejected the snapshot. */
  readonly taken: Promise<void>;
  #settled = false;
  #buffer: Piece[] = [];
  #bufferBytes = 0;
  #have = 0;
  #checksum = 0;
  #failure: Error | undefined;
  #ended = false;
  #call: AbortController | undefined;
  #abandoned: Timer | undefined;
  readonly #reader = new Wakeup();
  /** Calls that wait for buffer space: the current one, and some that are already over. */
  readonly #writers = new Wakeup();

  constructor(begin: SnapshotBegin, listener: PeerListener, clock: Clock) {
    this.#begin = begin;
    this.#clock = clock;
    this.taken = listener.receivedSnapshot(begin.message, this.#chunks()).then(
      () => {
        this.#settled = true;
        if (!this.#ended) this.fail(new TryAgainError("the rest of the snapshot is not needed"));
      },
      (error: unknown) => {
        this.#settled = true;
        this.fail(error instanceof Error ? error : new Error(String(error)));
        throw error;
      },
    );
    // Only a call in progress awaits this promise.
    this.taken.catch(() => undefined);
  }

  /** Number of pieces received, which need not be sent again. */
  get receivedPieces(): number {
    return this.#have;
  }

  get settled(): boolean {
    return this.#settled;
  }

  isSame({ transfer, hello }: SnapshotBegin): boolean {
    return transfer === this.#begin.transfer && hello.from === this.#begin.hello.from;
  }

  /**
   * Whether `other` replaces this transfer: it is of a later leader, or no call carries this one
   * any more.
   */
  isReplacedBy(other: SnapshotBegin): boolean {
    return other.message.term > this.#begin.message.term || this.#call === undefined;
  }

  /**
   * Starts a call that carries this transfer; an earlier one is aborted. @returns aborted with the
   * call.
   */
  attach(): AbortController {
    this.#call?.abort(new UnavailableError("another call resumed this snapshot"));
    this.#abandoned?.cancel();
    const call = new AbortController();
    this.#call = call;
    return call;
  }

  detach(call: AbortController): void {
    if (this.#call !== call) return;
    this.#call = undefined;
    if (this.#settled) return;
    this.#abandoned = this.#clock.after(TRANSFER_TIMEOUT_MS, () => {
      this.fail(new UnavailableError("the snapshot transfer was not resumed in time"));
    });
  }

  /** Resolves once there is buffer space. @throws the error that ended the transfer. */
  async take(piece: Piece): Promise<void> {
    this.#throwIfFailed();
    const { data } = piece;
    this.#checksum = crc32c(data, 0, data.length, this.#checksum);
    this.#buffer.push(piece);
    this.#bufferBytes += data.length;
    this.#have++;
    this.#reader.wake();
    while (this.#bufferBytes >= BUFFER_BYTES) {
      await this.#writers.wait();
    }
    this.#throwIfFailed();
  }

  /** @throws InvalidArgumentError if data is missing or altered. */
  end({ pieces, checksum }: SnapshotEnd): void {
    if (pieces !== this.#have || checksum !== this.#checksum) {
      const error = new InvalidArgumentError("the snapshot was altered in transit");
      this.fail(error);
      throw error;
    }
    this.#ended = true;
    this.#reader.wake();
  }

  fail(error: Error): void {
    this.#failure ??= error;
    this.#buffer = [];
    this.#bufferBytes = 0;
    this.#abandoned?.cancel();
    this.#call?.abort(error);
    this.#reader.wake();
    this.#writers.wake();
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    let parts: Uint8Array[] = [];
    for (;;) {
      this.#throwIfFailed();
      const piece = this.#buffer.shift();
      if (piece !== undefined) {
        this.#bufferBytes -= piece.data.length;
        this.#writers.wake();
        parts.push(piece.data);
        if (!piece.endsChunk) continue;
        yield parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
        parts = [];
      } else if (this.#ended) return;
      else await this.#reader.wait();
    }
  }
}
