/**
 * Reads request bodies of the API's own routes, limited in size and time. An oversized body is
 * rejected at once and never buffered; the rest of it is discarded (the HTTP server limits for how
 * long), so that the client gets to read the response.
 */
import { isUtf8 } from "node:buffer";
import type { IncomingMessage } from "node:http";

import { ClusterError, TooLargeError, TryAgainError } from "../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../shared/errors/malformed-request.js";
import type { Clock } from "../../shared/ports/clock.js";
import { SharedLimit } from "../../shared/shared-limit.js";

export interface RawBody {
  readonly contentType: string | undefined;
  readonly text: string;
}

/**
 * Far above the size of any spec (Docker limits configs to 1 MB and secrets to 500 kB), and small
 * enough to parse at once.
 */
const BODY_LIMIT_BYTES = 4 * 1024 * 1024;

/** Clients send their JSON in one piece; after this time the client counts as stalled. */
const BODY_TIMEOUT_MS = 10_000;

/**
 * The limit for all incomplete bodies together. It has room for some sixty bodies of the largest size,
 * each of which arrives within milliseconds.
 */
const INCOMPLETE_BYTES_MAX = 256 * 1024 * 1024;

const INCOMPLETE = new SharedLimit(INCOMPLETE_BYTES_MAX);

/** The client did not send the complete body in time. */
export class RequestTimeoutError extends ClusterError {
  readonly code = "unavailable";
}

/**
 * @throws TooLargeError, RequestTimeoutError, TryAgainError if too many large bodies arrive at a time,
 *   or the stream's own error if the client disconnected.
 */
export async function readRawBody(
  stream: IncomingMessage,
  clock: Clock,
  incomplete: SharedLimit = INCOMPLETE,
): Promise<RawBody> {
  const declaredBytes = Number(stream.headers["content-length"] ?? 0);
  if (declaredBytes > BODY_LIMIT_BYTES) throw tooLarge(declaredBytes);
  const bytes = await collect(stream, clock, incomplete);
  return { contentType: stream.headers["content-type"], text: decodeBody(bytes) };
}

/**
 * Text in another encoding is refused: its characters would be stored garbled.
 * @throws MalformedRequestError
 */
function decodeBody(bytes: Buffer): string {
  const encoding = encodingOf(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    // One character per byte: no line of UTF-8 depends on another.
    const lines = bytes.toString("latin1").split("\n");
    const line = lines.findIndex((text) => !isUtf8(Buffer.from(text, "latin1"))) + 1;
    const where = encoding === "utf-8" ? `line ${line} is not UTF-8` : "it is not UTF-16";
    throw new MalformedRequestError(`invalid text in the request body: ${where}`, { cause });
  }
}

/** UTF-16 is recognized by its byte-order mark. Without the mark it is read as UTF-8, and is then no valid JSON. */
function encodingOf(bytes: Buffer): "utf-8" | "utf-16le" | "utf-16be" {
  const mark = bytes.subarray(0, 2).toString("hex");
  if (mark === "fffe") return "utf-16le";
  return mark === "feff" ? "utf-16be" : "utf-8";
}

function collect(stream: IncomingMessage, clock: Clock, incomplete: SharedLimit): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const body = new GrowingBuffer();
    const settle = (finish: () => void): void => {
      timer.cancel();
      incomplete.release(giveUp);
      stream.off("data", onData).off("end", onEnd).off("error", onError).off("close", onClose);
      // Errors after this point have no effect, but without a listener they would end the process.
      stream.on("error", () => undefined);
      finish();
    };
    const giveUp = (): void => {
      settle(() => {
        stream.resume();
        reject(new TryAgainError("this host is receiving too many large requests at a time"));
      });
    };
    const timer = clock.after(BODY_TIMEOUT_MS, () => {
      settle(() => {
        reject(new RequestTimeoutError(`no complete request within ${BODY_TIMEOUT_MS} ms`));
      });
    });
    const onData = (chunk: Buffer): void => {
      const bytes = body.length + chunk.length;
      if (bytes <= BODY_LIMIT_BYTES) {
        body.add(chunk);
        incomplete.occupy(giveUp, bytes);
        return;
      }
      settle(() => {
        stream.resume();
        reject(tooLarge(bytes));
      });
    };
    const onEnd = (): void => {
      settle(() => resolve(body.content));
    };
    const onError = (cause: Error): void => {
      settle(() => reject(cause));
    };
    const onClose = (): void => {
      settle(() =>
        reject(new RequestTimeoutError("the client disconnected before its request was complete")),
      );
    };
    stream.on("data", onData).on("end", onEnd).on("error", onError).on("close", onClose);
  });
}

/** Clients may send a body in parts of one byte, and an object for each would need much more. */
class GrowingBuffer {
  #data: Buffer = Buffer.alloc(0);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get content(): Buffer {
    return this.#data.subarray(0, this.#length);
  }

  add(chunk: Buffer): void {
    const length = this.#length + chunk.length;
    if (this.#length === 0) this.#data = chunk;
    else if (length > this.#data.length) {
      const larger = Buffer.allocUnsafe(2 * length);
      this.content.copy(larger);
      this.#data = larger;
    }
    if (this.#length > 0) chunk.copy(this.#data, this.#length);
    this.#length = length;
  }
}

function tooLarge(bytes: number): TooLargeError {
  return new TooLargeError("request body", { bytes, limitBytes: BODY_LIMIT_BYTES });
}
