/**
 * Length-prefixed messages in a byte stream that is split into chunks regardless of message
 * boundaries.
 */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Codec } from "../../shared/rpc/rpc-method.js";

/**
 * Size of one write to a file or stream, and the amount encoded per turn of the event loop: some
 * 300 tasks, under a millisecond.
 */
export const CHUNK_BYTES = 64 * 1024;

/**
 * A longer frame means corruption: no object can be this large. Checked before memory is allocated
 * for it.
 */
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
const LENGTH_BYTES = 4;

/** The snapshot is truncated, or its content does not match its header. */
export class DamagedSnapshotError extends ClusterError {
  readonly code = "damaged-log";

  constructor(what: string) {
    super(`the snapshot is damaged: ${what}`);
  }
}

/** Yields chunks of at most `CHUNK_BYTES`, and returns to the event loop after each. */
export async function* encodeFrames<T>(
  messages: Iterable<T>,
  type: Codec<T>,
): AsyncGenerator<Uint8Array, void> {
  let frames: Uint8Array[] = [];
  let bytes = 0;
  for (const message of messages) {
    const body = type.encode(message);
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32LE(body.length);
    frames.push(length, body);
    bytes += LENGTH_BYTES + body.length;
    if (bytes < CHUNK_BYTES) continue;
    const chunk = Buffer.concat(frames, bytes);
    const complete = bytes - (bytes % CHUNK_BYTES);
    for (let at = 0; at < complete; at += CHUNK_BYTES) {
      yield chunk.subarray(at, at + CHUNK_BYTES);
      await nextTurn();
    }
    frames = [chunk.subarray(complete)];
    bytes -= complete;
  }
  if (bytes > 0) yield Buffer.concat(frames, bytes);
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export class FrameReader<T> {
  readonly #type: Codec<T>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(type: Codec<T>) {
    this.#type = type;
  }

  /** Yields the messages that `chunk` completes. @throws DamagedSnapshotError */
  *read(chunk: Uint8Array): Iterable<T> {
    const bytes = Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (at + LENGTH_BYTES <= bytes.length) {
      const length = bytes.readUInt32LE(at);
      if (length > FRAME_BYTES_MAX)
        throw new DamagedSnapshotError(`invalid object length: ${length} bytes`);
      const end = at + LENGTH_BYTES + length;
      if (end > bytes.length) break;
      yield this.#decode(bytes.subarray(at + LENGTH_BYTES, end));
      at = end;
    }
    this.#rest = bytes.subarray(at);
  }

  /** @throws DamagedSnapshotError the last message is truncated. */
  expectEnd(): void {
    if (this.#rest.length > 0)
      throw new DamagedSnapshotError(`it ends within an object, after ${this.#rest.length} bytes`);
  }

  #decode(bytes: Uint8Array): T {
    try {
      return this.#type.decode(bytes);
    } catch (cause) {
      throw new DamagedSnapshotError(`an object cannot be decoded (${String(cause)})`);
    }
  }
}
