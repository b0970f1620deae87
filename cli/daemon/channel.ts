/** A connection through SSH, and the socket as which Node's HTTP client uses it. */
import { Duplex, type Readable, type Writable } from "node:stream";

import { onAbort } from "../../shared/async/signals.js";
import { SshError } from "../errors.js";

export interface Channel {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves once the output has ended, with an error if it is incomplete. */
  readonly failure: Promise<Error | undefined>;
  close(): void;
}

export class ChannelSocket extends Duplex {
  readonly #closed = new AbortController();
  readonly #opening: Promise<Channel>;
  #output: Readable | undefined;

  /** Writes wait until the channel is open. */
  constructor(channel: Channel | Promise<Channel>) {
    super();
    this.#opening = Promise.resolve(channel);
    this.#opening.then(
      (opened) => this.#attach(opened),
      (error: unknown) => this.destroy(error as Error),
    );
  }

  #attach(channel: Channel): void {
    const { failure, output } = channel;
    this.#output = output;
    onAbort(this.#closed.signal, () => channel.close());
    output.on("data", (chunk: Buffer) => {
      if (!this.push(chunk)) output.pause();
    });
    output.resume();
    void failure.then((error) => (error === undefined ? this.#end() : this.destroy(error)));
  }

  #end(): void {
    this.push(null);
    // As in `net.Socket`: an idle socket has no reader, but must still emit "end".
    this.read(0);
  }

  override _read(): void {
    this.#output?.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // If the channel has ended, its failure says more than the failed write.
    this.#opening.then(
      ({ input }) => input.write(chunk, () => done()),
      () => done(),
    );
  }

  override _final(done: () => void): void {
    this.#opening.then(
      ({ input }) => input.end(() => done()),
      () => done(),
    );
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#closed.abort();
    done(error);
  }

  // Node's HTTP client calls these on idle connections.
  setKeepAlive(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

export interface RawResponse {
  readonly status: number;
  readonly body: string;
  readonly header: (name: string) => string | undefined;
}

/**
 * Sends a request and reads its response. Unlike Node's client, it leaves the channel to the caller.
 * @throws the channel's failure
 */
export function exchange(channel: Channel, request: string): Promise<RawResponse> {
  const { failure, input, output } = channel;
  return new Promise((resolve, reject) => {
    let text = "";
    const read = (chunk: Buffer): void => {
      text += chunk.toString("latin1");
      const [head, status] = /^.*?HTTP\/1\.1 (\d+).*?\r\n\r\n/s.exec(text) ?? [];
      if (head === undefined) return;
      const header = (name: string): string | undefined =>
        new RegExp(`^${name}: (.*)`, "im").exec(head)?.[1];
      const end = head.length + Number(header("content-length") ?? 0);
      if (text.length < end) return;
      output.pause().off("data", read);
      output.unshift(Buffer.from(text.slice(end), "latin1"));
      resolve({ status: Number(status), body: text.slice(head.length, end), header });
    };
    output.on("data", read).resume();
    void failure.then((error) => reject(error ?? new SshError("", null)));
    input.write(request);
  });
}
