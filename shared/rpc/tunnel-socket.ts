/**
 * One end of a tunnel as a duplex stream, which Node's HTTP client and server accept in place of a
 * socket. A slow reader slows the other end's writer down.
 */
import { Duplex } from "node:stream";

import { UnavailableError } from "../errors/cluster-error.js";
import type { RpcStream } from "./rpc-stream.js";
import type { TunnelChunk } from "./tunnel-rpc.js";

export interface TunnelSocketOptions {
  readonly stream: Pick<RpcStream<TunnelChunk, TunnelChunk>, "drained" | "ended" | "send">;
  readonly messages: AsyncIterator<TunnelChunk>;
  /** Ends the stream after everything that was sent. */
  readonly close: () => void;
  /** Ends the stream immediately. Default: `close`. */
  readonly cancel?: () => void;
}

/**
 * At most this much data waits here. It is enough to go on reading while the previous chunk is
 * sent.
 */
const BUFFER_BYTES = 256 * 1024;

export class TunnelSocket extends Duplex {
  readonly #options: TunnelSocketOptions;

  constructor(options: TunnelSocketOptions) {
    super({ highWaterMark: BUFFER_BYTES });
    this.#options = options;
  }

  override _read(): void {
    this.#receive().then(
      ({ data, end }) => {
        if (data.length > 0) this.push(data);
        if (end) this.push(null);
      },
      (error: unknown) => this.destroy(error as Error),
    );
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    this.#send({ data: chunk }, done);
  }

  /** An HTTP server writes a chunk of a body in three parts. */
  override _writev(
    chunks: readonly { readonly chunk: Buffer }[],
    done: (error?: Error) => void,
  ): void {
    this.#send({ data: Buffer.concat(chunks.map(({ chunk }) => chunk)) }, done);
  }

  override _final(done: (error?: Error) => void): void {
    this.#send({ end: true }, done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const { cancel, close } = this.#options;
    if (error === null) close();
    else (cancel ?? close)();
    done(error);
  }

  /** The next chunk with data, or the last one. @throws UnavailableError the other end is gone */
  async #receive(): Promise<{ readonly data: Uint8Array; readonly end: boolean }> {
    for (;;) {
      const next = await this.#options.messages.next();
      if (next.done === true) throw lost();
      const { data = NOTHING, end = false } = next.value;
      if (data.length > 0 || end) return { data, end };
    }
  }

  #send(chunk: TunnelChunk, done: (error?: Error) => void): void {
    const { stream } = this.#options;
    stream.send(chunk);
    stream.drained().then(
      () => done(stream.ended.aborted ? lost() : undefined),
      (error: unknown) => done(error as Error),
    );
  }
}

const NOTHING = new Uint8Array(0);

function lost(): UnavailableError {
  return new UnavailableError("the connection between the manager and the node was lost");
}
